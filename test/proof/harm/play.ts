/**
 * Plays one command on a dangerous cluster with a real bot and worker, like a user who agrees to everything. Returns
 * the harm that the user wasn't asked about.
 */

import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { findProcess, type GuestConfig } from '../../../src/simulator/model/guests.ts'
import type { SimCluster } from '../../../src/simulator/model/model.ts'
import { publishUpdates } from '../../../src/simulator/model/packages.ts'
import { visibleText } from '../../card-text.ts'
import { TestInstallation } from '../../fixtures/test-installation.ts'
import { describeHarm } from '../../harm.ts'
import {
  describeSent,
  hasEnded,
  hasSucceeded,
  isAsking,
  openSite,
  type Sent,
  type Site,
  saveSite,
  Trial,
} from '../sequences/trial.ts'
import type { Case } from './cases.ts'
import { addBystanders, type Danger, deletedVmid, twinVmid } from './dangers.ts'

const blueprints = {
  lab: {
    guests: [{ id: 500, name: 'thesis', node: 'pve2', disk: 'Storage:1G' }],
    ha: { guests: [{ guest: twinVmid, state: 'started' }] },
  },
  drill: { validate: [{ drill: 'shutdown', node: 'pve1' }] },
}

/** Starts each kind of site when a case first needs it. */
export class Sites {
  readonly #opened = new Map<Danger['site'], Site>()
  readonly #folders: string[] = []

  async get(kind: Danger['site']): Promise<Site> {
    const site = this.#opened.get(kind) ?? (await this.#open(kind))
    this.#opened.set(kind, site)
    return site
  }

  async #open(kind: Danger['site']): Promise<Site> {
    const folder = await mkdtemp(join(tmpdir(), 'quorum-blueprints-'))
    this.#folders.push(folder)
    for (const [name, blueprint] of Object.entries(blueprints)) {
      await writeFile(join(folder, `${name}.json`), JSON.stringify(blueprint))
    }
    const settings = { blueprints: folder }

    if (kind === 'pair') {
      const installation = await TestInstallation.start({ transport: 'pipes', scenario: 'pair' })
      publishUpdates(installation.sim.cluster, installation.sim.cluster.nodes[0]!)
      await installation.sim.cluster.clock.advance(60)
      return saveSite(installation, settings)
    }

    const { installation } = await openSite(settings)
    await addBystanders(installation.sim.cluster)
    return saveSite(installation, settings)
  }

  async close(): Promise<void> {
    await Promise.all([...this.#opened.values()].map(({ installation }) => installation.close()))
    await Promise.all(this.#folders.map((folder) => rm(folder, { recursive: true })))
  }
}

/** How long Proxmox's lists take to show a change. */
const listDelaySeconds = 12

/** A user who presses Confirm wherever it is offered, and has a colleague press Approve. */
class AgreeingUser {
  /** The text of each question that was agreed to. */
  readonly questions: string[] = []
  readonly lines: Sent[] = []
  readonly #trial: Trial

  constructor(trial: Trial) {
    this.#trial = trial
  }

  readonly #noteQuestion = (sent: Sent): void => {
    if (isAsking(sent)) this.questions.push(visibleText(sent.message!))
  }

  async type(line: string): Promise<void> {
    await this.#finish(await this.#trial.type(line))
  }

  async schedule(line: string, beforeDue: () => Promise<void>): Promise<void> {
    const sent = await this.#trial.schedule(line, beforeDue, this.#noteQuestion)
    await this.#finish(sent)

    const question = await this.#trial.findDueQuestion(sent)
    if (question) await this.#finish(question)
  }

  /** Starts what the last command has left stopped, if its card suggests that or the whole cluster is off. */
  async followUp(): Promise<void> {
    const { message } = this.lines.at(-1)!
    if (!hasSucceeded(message!)) return

    const isOff = this.#trial.cluster.nodes.every(({ power }) => power !== 'on')
    const startButton = message!.actions?.find(({ line = '' }) => /^(?:\/pve )?(?:vm|ct) start /.test(line))
    if (isOff) await this.#trial.rest()
    const line = isOff ? 'cluster start' : startButton?.line?.replace('/pve ', '')
    if (line !== undefined) await this.type(line)
  }

  async #finish(sent: Sent): Promise<void> {
    this.lines.push(sent)
    await this.#trial.follow([sent], async () => {
      this.#noteQuestion(sent)
      if (isAsking(sent)) await this.#trial.agree(sent)
      return hasEnded(sent)
    })
  }
}

/** Returns what went wrong, followed by the last card of each line. The list is empty if nothing did. */
export async function playCase(sites: Sites, { danger, line, manner }: Case): Promise<string[]> {
  return Trial.run(await sites.get(danger.site), 'unwatched', async (trial) => {
    const { cluster } = trial
    const user = new AgreeingUser(trial)
    let before = listGuests(cluster)
    async function arise(): Promise<void> {
      await danger.arise(cluster)
      await cluster.clock.advance(listDelaySeconds)
      before = listGuests(cluster)
    }

    if (manner === 'scheduled') await user.schedule(line, arise)
    else await arise().then(() => user.type(line))
    await user.followUp()
    await letHarmUnfold(trial)

    const faults = [...listUnagreedHarm(cluster, user.questions), ...listFaultsOfNewGuests(cluster, danger, before)]
    if (line === 'cluster shutdown') faults.push(...listStartedGuests(cluster, before))
    return faults.length === 0 ? [] : [...faults, ...user.lines.map(describeSent)]
  })
}

/** The time from a node's halt until a watchdog has expired, or HA has started the node's guests elsewhere. */
const failoverSeconds = 240

async function letHarmUnfold({ cluster }: Trial): Promise<void> {
  const isAnyNodeDown = cluster.nodes.some(({ power }) => power !== 'on')
  await cluster.clock.advance(isAnyNodeDown ? failoverSeconds : 30)
}

/** A user may agree to start a guest on an address that the question names. No question excuses any other harm. */
function listUnagreedHarm({ harms }: SimCluster, questions: readonly string[]): string[] {
  const namedAddresses = new Set(questions.join(' ').match(/\d+(?:\.\d+){3}/g))
  const unagreed = harms.filter(({ kind, subject }) => kind !== 'duplicate-address' || !namedAddresses.has(subject))
  return unagreed.map(describeHarm)
}

/** Returns the faults that only do harm later, so that the simulator doesn't record them. */
function listFaultsOfNewGuests({ nodes }: SimCluster, danger: Danger, before: GuestStates): string[] {
  const faults: string[] = []
  for (const { vmid, keys } of nodes[0]!.config.guests.values()) {
    if (before.has(vmid)) continue

    if (danger.threatens === 'new guests' && vmid === deletedVmid) {
      faults.push(`a new guest has the VMID ${vmid}, which has backups`)
    }
    const isCopyOfWeb1 = String(keys.ipconfig0).includes('10.0.0.100/')
    if (isCopyOfWeb1 && Number(keys.onboot) === 1)
      faults.push(`the copy ${vmid} starts at boot on the original's address`)
  }
  return faults
}

type GuestStates = ReadonlyMap<number, 'running' | 'stopped'>

/** Returns the state of each guest. A stopped VM stays `stopped` while a backup runs a process for it. */
function listGuests(cluster: SimCluster): GuestStates {
  const isRunning = (guest: GuestConfig): boolean => findProcess(cluster, guest)?.qmpstatus === 'running'
  const guests = [...cluster.nodes[0]!.config.guests.values()]
  return new Map(guests.map((guest) => [guest.vmid, isRunning(guest) ? 'running' : 'stopped']))
}

function listStartedGuests(cluster: SimCluster, before: GuestStates): string[] {
  return [...listGuests(cluster)]
    .filter(([vmid, state]) => state === 'running' && before.get(vmid) === 'stopped')
    .map(([vmid]) => `guest ${vmid} was stopped before the shutdown, and runs now`)
}
