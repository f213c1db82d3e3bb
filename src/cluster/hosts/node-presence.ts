/**
 * Works out whether a node that a job has rebooted or shut down is back yet.
 *
 * Proxmox starts no task for these commands, and a node that is going down keeps responding for a while. So a response
 * can mean either that the node is back or that it hasn't gone down yet. The job therefore stores the command and its
 * time before sending it, and we only consider the node back if its uptime shows a boot after that time.
 *
 * The functions that take `results` read the job's stored steps, which survive a crash or failure:
 *
 * - `act#2` is the command of the first attempt, `act#4` that of the second, and so on.
 * - `act#3` exists if the command in `act#2` was never delivered.
 * - `down` and `back` are the worker's waits for the node to go down and to return.
 */

import { Cancelled, LostJob } from '../../core/errors.ts'
import { isAlive } from '../../core/evidence/node-liveness.ts'
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import { observe } from '../../core/observed.ts'
import type { ProxmoxPort } from '../../core/ports.ts'
import { defineStep, type StoredSteps } from '../../core/steps.ts'
import type { LaterJob, RunContext, Yielding } from '../../core/worker.ts'
import { readNodeState } from './node-state.ts'

export interface PowerCommand {
  node: string
  action: 'shutdown' | 'reboot'
  /** When the command was sent, in seconds on the clock of `since.node`. Only a later boot can be its result. */
  since: { node: string; at: number }
}

/** What a job adds to the context of the `node-power` worker to run its own checks in that part. */
export interface PowerCommandCheck {
  /** Throws if the node must not go down. Called right before the command is sent. */
  checkBeforeCommand?(): Promise<void>
}

/** `going-down` means that the node was sent the command, but has neither left the cluster nor booted since. */
export type Presence = 'present' | 'going-down' | 'without-api' | 'offline' | 'unknown'

/** A typed handle for the step `act`. `withKey(n)` selects the stored entry `act#n`. */
const storeCommand = defineStep('act').returning<PowerCommand>()

type Context = Pick<RunContext<unknown, { steps: { act: string }; done: string }>, 'job' | 'step'>

/**
 * Stores the command and then sends it. Each attempt of the job uses two keys of the step `act`: the even one
 * holds the command, and the following odd one is only stored if the command certainly didn't reach the node.
 */
export async function sendPowerCommand(
  { job, step }: Context,
  command: PowerCommand,
  send: () => Promise<unknown>,
): Promise<void> {
  // `step.run` stores what its callback returns. Here it does no work, and only records the command before we send it.
  await step.run(storeCommand.withKey(2 * job.attempt), async () => command)
  try {
    await send()
  } catch (error) {
    if (!mayHaveArrived(error)) await step.run('act', async () => 'not-sent', 2 * job.attempt + 1)
    throw error
  }
}

/** Returns whether an earlier run has finished the step `act`, or has stored a command that may have arrived. */
export function mayHaveSentCommand({ job, step }: Context): boolean {
  const attempts = Array.from({ length: job.attempt }, (_, index) => index + 1)
  const mayHaveSent = (attempt: number): boolean =>
    step.hasFinished('act', 2 * attempt) && !step.hasFinished('act', 2 * attempt + 1)
  return step.hasFinished('act', 1) || attempts.some(mayHaveSent)
}

/** Returns whether the request may have reached the node despite the error. */
export function mayHaveArrived(error: unknown): boolean {
  // If the job was cancelled, or this worker no longer holds it, we can't tell how far the request got.
  if (error instanceof LostJob || error instanceof Cancelled) return true
  return error instanceof Error && 'mayHaveTakenEffect' in error && error.mayHaveTakenEffect === true
}

/** Returns a command that the job or one of its parts has sent to a node that hasn't been seen back yet, if any. */
export function findOpenCommand(results: StoredSteps): PowerCommand | undefined {
  // `listJobs` returns the stored steps of the job itself and of each of its child jobs.
  for (const job of results.listJobs()) {
    if (job.has('back')) continue

    for (const iteration of job.listNumbers('act')) {
      const isSentCommand = iteration % 2 === 0 && !job.has('act', iteration + 1)
      const command = isSentCommand ? job.get(storeCommand.withKey(iteration)) : undefined
      // Check the shape, because an earlier release may have stored something else under this step ID.
      if (command?.since !== undefined) return command
    }
  }
  return undefined
}

/**
 * Implements `yieldsTo` for workers that reboot nodes. While the job waits for a node to return, users must still be
 * able to power the node on, and to remove its frozen guests from HA.
 */
export async function yieldWhileNodeIsDown(
  later: LaterJob,
  _payload: unknown,
  readSteps: () => Promise<StoredSteps>,
): Promise<Yielding> {
  if (later.worker !== 'ha-config' && later.worker !== 'node-wake') return 'wait'

  const isNodeDown = (await readSteps()).listJobs().some((job) => job.has('down') && !job.has('back'))
  return isNodeDown ? 'share' : 'wait'
}

/**
 * Returns whether the node has booted since the command was sent. Measures the elapsed time on the clock of the node
 * that timestamped the command or, if that node doesn't respond, on the booted node's clock.
 */
export async function hasBootedSince(
  proxmox: ProxmoxPort,
  { node, since }: Pick<PowerCommand, 'node' | 'since'>,
  uptimeSeconds: number,
): Promise<boolean> {
  const nowSeconds = await proxmox.nodeTime(since.node).catch((error: unknown) => {
    if (since.node === node) throw error
    return proxmox.nodeTime(node)
  })
  return uptimeSeconds < nowSeconds - since.at
}

/**
 * Returns the node's presence. A failed request doesn't throw, because we call this after a job has failed, often due
 * to an unresponsive cluster.
 */
export async function readPresence(proxmox: ProxmoxPort, node: string, results: StoredSteps): Promise<Presence> {
  const state = await observe(readNodeState(proxmox, node))
  if (!state.isKnown) return 'unknown'

  const { liveness, uptime } = state.value
  if (uptime === undefined) return isAlive(liveness) ? 'without-api' : 'offline'

  const command = findOpenCommand(results)
  if (command?.node !== node) return 'present'

  // Treat a failure as `going-down`, because reading the clock is the first request to fail on a node that shuts down.
  const hasBooted = await observe(hasBootedSince(proxmox, command, uptime))
  return hasBooted.isKnown && hasBooted.value ? 'present' : 'going-down'
}

const presenceTexts = defineTexts({
  en: {
    present: 'Node {node} is online.',
    'going-down': 'Node {node} still answers.',
    'without-api': 'Node {node} is in the cluster, but its API does not answer.',
    offline: 'Node {node} is offline.',
    unknown: 'The state of node {node} cannot be read.',
    reboot: 'It is rebooting: the command cannot be taken back.',
    shutdown: 'It is shutting down: the command cannot be taken back.',
    notBack: 'It has not come back from its reboot yet. If it stays away: `node recover {node}`',
  },
  es: {
    present: 'El nodo {node} está en línea.',
    'going-down': 'El nodo {node} todavía responde.',
    'without-api': 'El nodo {node} está en el clúster, pero su API no responde.',
    offline: 'El nodo {node} está fuera de línea.',
    unknown: 'No se puede leer el estado del nodo {node}.',
    reboot: 'Se está reiniciando: la orden no se puede retirar.',
    shutdown: 'Se está apagando: la orden no se puede retirar.',
    notBack: 'Aún no ha vuelto de su reinicio. Si no vuelve: `node recover {node}`',
  },
})

/** Describes the state in which an unfinished job has left the node, such as "Node pve1 is offline." */
export async function describePresence(
  proxmox: ProxmoxPort,
  node: string,
  results: StoredSteps,
  language: Language,
): Promise<string> {
  const texts = presenceTexts[language]
  const presence = await readPresence(proxmox, node, results)
  const command = findOpenCommand(results)

  const sentences = [texts[presence]]
  if (command?.node === node && presence !== 'present') {
    if (presence === 'going-down') sentences.push(texts[command.action])
    else if (command.action === 'reboot') sentences.push(texts.notBack)
  }
  return sentences.map((sentence) => interpolate(sentence, { node })).join(' ')
}
