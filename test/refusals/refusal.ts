/**
 * Defines the rows of the tables in this folder, and checks one row. Each row is one reason for which Proxmox VE 8 or 9
 * refuses to start, migrate, create or clone a guest, or to join a node, and says how Quorum deals with it.
 */
import { expect, onTestFinished } from 'vitest'
import { explainLine } from '../../src/proxmox/explain.ts'
import type { Scenario } from '../../src/simulator/scenarios.ts'
import type { SimOptions } from '../../src/simulator/sim.ts'
import { findTask } from '../../src/simulator/system/tasks.ts'
import { visibleText } from '../card-text.ts'
import { type Change, openSite, type Site } from '../guards/guard-case.ts'
import { type Called, Caller } from '../simulator/calls.ts'

/** A simulated cluster in which the refusal arises, and a request that meets it. */
interface Situation {
  /** The simulator's scenario. The default is `cluster`, plus the stopped VM 100 `web` on pve3 and shared storage. */
  scenario?: Scenario
  /** The version of Proxmox VE, if the refusal doesn't exist in the newest. */
  pve?: SimOptions['pve']
  given?: Change
  /** A request with Quorum's token, or a function that sends another one and returns Proxmox's error text. */
  request: [method: string, path: string, params?: Record<string, unknown>] | ((site: Site) => Promise<string>)
  /** Matches the response, or the log of the failed task. */
  proxmoxSays: RegExp
}

/** The API shows the cause beforehand, so a plan refuses, warns or takes another way. */
interface Predicted extends Situation {
  verdict: 'predicted'
  /** The command to type. `ADDRESS` is replaced by `site.hostAddress`. */
  line: string
  /** The code with which the command is refused. Omit it if the command proceeds. */
  code?: string
  /** Matches the card, which must name the cause. */
  shows: RegExp
}

/** Only the failure shows the cause. The row has a situation if the simulator has that state, or else the message. */
type Explained = { verdict: 'explained'; code: string } & (Situation | { message: string })

/** A refusal that only a job meets, such as that of a join. `check` runs the job and makes the same assertions. */
interface CheckedByJob {
  verdict: 'predicted' | 'explained'
  check(): Promise<void>
}

interface Unreachable {
  verdict: 'unreachable'
  /** Why no request of Quorum meets the refusal. */
  because: string
}

/** `rule` says what Proxmox refuses, and is the title of the test. */
export type Refusal = { rule: string } & (Predicted | Explained | CheckedByJob | Unreachable)

/** Asserts that the simulator refuses as Proxmox does, and that Quorum predicts or explains it. */
export async function checkRefusal(refusal: Predicted | Explained | CheckedByJob): Promise<void> {
  if ('check' in refusal) return refusal.check()
  if ('message' in refusal) {
    expect(explainLine(refusal.message)?.code).toBe(refusal.code)
    return
  }

  const site = await openSite(refusal.scenario ?? 'cluster', refusal.pve ? { pve: refusal.pve } : {})
  await refusal.given?.(site)
  if (refusal.verdict === 'predicted') {
    const card = await site.harness.say(refusal.line.replace('ADDRESS', site.hostAddress), 'admin')
    expect(visibleText(card)).toMatch(refusal.shows)
    expect(card.error?.code).toBe(refusal.code)
  }

  const { request } = refusal
  const failure = typeof request === 'function' ? await request(site) : await sendRefused(site, ...request)
  expect(failure).toMatch(refusal.proxmoxSays)
  if (refusal.verdict === 'explained') expect(explainLine(failure)?.code).toBe(refusal.code)
}

/** Sends a request to the simulator, and returns the error of its response or task. Fails the test if it succeeds. */
async function sendRefused(site: Site, method: string, path: string, params = {}): Promise<string> {
  const caller = new Caller(site.harness.sim)
  onTestFinished(() => caller.player.close())
  return readFailure(site, await caller.call(method, path, params))
}

/** Returns the error of a response, or the log of the task that it started. Fails the test if there is no error. */
export async function readFailure(site: Site, { status, reason, data, errors = {} }: Called): Promise<string> {
  if (status !== 200) return [reason, ...Object.values(errors)].join('\n')

  const [task] = site.cluster.nodes.flatMap((node) => findTask(node, String(data)) ?? [])
  if (!task) throw new Error('The simulator has accepted the request.')

  while (task.endtime === undefined) await site.wait(5)
  expect(task.exitstatus, 'the task must fail').not.toMatch(/^(?:OK|WARNINGS)/)
  return [...task.lines, task.exitstatus].join('\n')
}
