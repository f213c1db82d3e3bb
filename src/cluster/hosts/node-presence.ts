/**
 * Tells whether a node that a job has rebooted or shut down is still away.
 *
 * Proxmox starts no task for these commands, and a node that is going down keeps answering for a while. So "it answers"
 * can mean that it is back, or that it has not gone yet. The job stores the command with its time before sending it,
 * and the node counts as back only if its uptime shows a boot after that time.
 *
 * The functions that take `results` search the job's stored steps, also after a crash or a failure. `act#2` is the
 * command of the first attempt, `act#3` says that it was not sent, and `down` and `back` are the worker's waits for the
 * node.
 */

import { Cancelled, LostJob } from '../../core/errors.ts'
import { isAlive } from '../../core/evidence/node-liveness.ts'
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import { observe } from '../../core/observed.ts'
import type { ProxmoxPort } from '../../core/ports.ts'
import { defineStep, type StoredSteps } from '../../core/steps.ts'
import type { RunContext } from '../../core/worker.ts'
import { readNodeState } from './node-state.ts'

export interface PowerCommand {
  node: string
  action: 'shutdown' | 'reboot'
  /** Only a boot after this time, in seconds on the clock of that node, follows the command. */
  since: { node: string; at: number }
}

/** `going-down`: it has the command, and has neither left the cluster nor booted since. */
export type Presence = 'present' | 'going-down' | 'without-api' | 'offline' | 'unknown'

const storeCommand = defineStep('act').returning<PowerCommand>()

type Context = Pick<RunContext<unknown, { steps: { act: string }; done: string }>, 'job' | 'runStep'>

/**
 * Sends the command. Each attempt of the job has two iterations of the step `act`: an even one stores the command before it is sent,
 * and the odd one after it says that it has not reached the node.
 */
export async function sendPowerCommand(
  { job, runStep }: Context,
  command: PowerCommand,
  send: () => Promise<unknown>,
): Promise<void> {
  await runStep(storeCommand.forIteration(2 * job.attempt), async () => command)
  try {
    await send()
  } catch (error) {
    if (!mayHaveArrived(error)) await runStep('act', async () => 'not-sent', 2 * job.attempt + 1)
    throw error
  }
}

export function mayHaveArrived(error: unknown): boolean {
  if (error instanceof LostJob || error instanceof Cancelled) return true
  return error instanceof Error && 'mayHaveTakenEffect' in error && error.mayHaveTakenEffect === true
}

/** The command of a job, or of one of its parts, whose node has not been seen back. */
export function findOpenCommand(results: StoredSteps): PowerCommand | undefined {
  for (const job of results.listJobs()) {
    if (job.has('back')) continue

    for (const iteration of job.listIterations('act')) {
      const isSentCommand = iteration % 2 === 0 && !job.has('act', iteration + 1)
      const command = isSentCommand ? job.get(storeCommand.forIteration(iteration)) : undefined
      // An earlier release may have stored something else under this id.
      if (command?.since !== undefined) return command
    }
  }
  return undefined
}

/**
 * The `sharesLocksWith` of a worker that reboots nodes. While a node is down, people must be able to power it on, and to take its
 * frozen guests out of HA.
 */
export function listWorkersForAbsentNode(results: StoredSteps): string[] {
  const isWaiting = results.listJobs().some((job) => job.has('down') && !job.has('back'))
  return isWaiting ? ['ha-config', 'node-wake'] : []
}

/** Compares on the clock of the node that dated the command. If that node does not answer, the booted node's clock is used. */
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

/** Never throws: it is asked when a job has failed, often because the cluster does not answer. */
export async function readPresence(proxmox: ProxmoxPort, node: string, results: StoredSteps): Promise<Presence> {
  const state = await observe(readNodeState(proxmox, node))
  if (!state.isKnown) return 'unknown'

  const { liveness, uptime } = state.value
  if (uptime === undefined) return isAlive(liveness) ? 'without-api' : 'offline'

  const command = findOpenCommand(results)
  if (command?.node !== node) return 'present'

  // The clock is the first thing that a node on its way down fails to read.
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

/** Describes the state in which an unfinished job has left the node. */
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
