/**
 * Reads how far a node's boot has progressed, and waits for it to finish.
 *
 * A boot has four stages: the node joins the cluster (`vote`), its API responds (`api`), its HA service starts (`ha`),
 * and the `startall` task starts its `onboot` guests (`guests`). This file collects the facts, and `judgeBoot` decides.
 *
 * Nothing is stored, so after a crash a wait starts over with its full timeout.
 */
import { UserError } from '../../core/errors.ts'
import {
  type Boot,
  type BootStage,
  bootLimitMs,
  findBootStart,
  hasPassedStage,
  isRecentBoot,
  judgeBoot,
  type OpenBoot,
} from '../../core/evidence/node-boot.ts'
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import type { ClusterStatus, Proxmox } from '../../proxmox/port.ts'
import { readTasksSince } from '../guests/guest-states.ts'
import { askNode } from '../hosts/node-probe.ts'

const intervalMs = 2000
/** `judgeBoot` detects a stalled `startall`, so this limit only matters if that task keeps starting guests forever. */
const maxGuestStartsMs = 24 * 3600_000

/** Returns when the node booted, according to its own clock, and its uptime. */
export async function readBoot(proxmox: Proxmox, node: string): Promise<{ atSeconds: number; uptimeSeconds: number }> {
  // Read the clock first, so that a slow response never makes the boot look later than it was.
  const nowSeconds = await proxmox.nodeTime(node, { wait: 'routine' })
  const { uptime } = await proxmox.hostStatus(node, { wait: 'routine' })
  return { atSeconds: nowSeconds - uptime, uptimeSeconds: uptime }
}

/**
 * Returns the boot progress of a node that is known to be powered on. Without a vote or an API, it counts as booting.
 */
export async function readBootProgress(proxmox: Proxmox, node: string): Promise<Boot> {
  return readProgress(proxmox, node, await proxmox.clusterStatus({ avoid: [node] }))
}

async function readProgress(
  proxmox: Proxmox,
  node: string,
  { members }: ClusterStatus,
  secondsSinceVote?: number,
): Promise<Boot> {
  if (!listUpNodes(members).includes(node)) return judgeBoot({ seen: 'no-vote', secondsSinceVote })
  if ((await askNode(proxmox, node)).uptime === undefined) return judgeBoot({ seen: 'no-api', secondsSinceVote })

  const { atSeconds, uptimeSeconds } = await readBoot(proxmox, node)
  const [haEntries, tasks] = await Promise.all([proxmox.haStatus(), readTasksSince(proxmox, node, atSeconds - 1)])
  const seen = { node, bootedAtSeconds: atSeconds, nowSeconds: atSeconds + uptimeSeconds, haEntries, tasks }
  // A node that has been up for a long time is booted, even if we can't find its `startall` task.
  if (!isRecentBoot(uptimeSeconds) && !findBootStart(seen)) return { verdict: 'booted' }
  return judgeBoot({ seen, secondsSinceVote })
}

/** What `waitForBoot` needs. A job's context can be passed directly. */
interface Waiter {
  proxmox: Proxmox
  pollUntil(read: () => Promise<'met' | undefined>, times: { intervalMs: number; timeoutMs: number }): Promise<unknown>
}

/**
 * Waits until the node has finished the boot stage `through`.
 * @returns `booted`, or `stalled` if the boot takes too long. A node that hasn't rebooted is `booted` immediately.
 */
export async function waitForBoot(waiter: Waiter, node: string, through: BootStage = 'guests'): Promise<Boot> {
  const read = createBootReader(waiter.proxmox, node)
  let boot: Boot = judgeBoot({ seen: 'no-vote' })

  // Wait for one stage (`awaits`) at a time, so that each gets its own timeout. `readChange` updates `boot`.
  while (boot.verdict === 'booting' && !hasPassedStage(boot, through)) {
    const { awaits }: OpenBoot = boot
    const hasChanged = (): boolean => boot.verdict !== 'booting' || boot.awaits !== awaits
    const readChange = async (): Promise<'met' | undefined> => {
      boot = await read()
      return hasChanged() ? 'met' : undefined
    }

    await waiter.pollUntil(readChange, { intervalMs, timeoutMs: awaits === 'guests' ? maxGuestStartsMs : bootLimitMs })
    if (!hasChanged()) return { verdict: 'stalled', awaits }
  }
  return hasPassedStage(boot, through) ? { verdict: 'booted' } : boot
}

/**
 * Waits until the node has fully booted.
 * @throws UserError if the boot stalls
 */
export async function requireBoot(context: Waiter & { job: { language: Language } }, node: string): Promise<void> {
  const boot = await waitForBoot(context, node)
  if (boot.verdict === 'booted') return
  throw new UserError('boot-stalled', { node, cause: describeBoot(node, boot, context.job.language) })
}

/**
 * Returns a function that reads the boot progress and tracks the time since the node was first seen in the cluster. It
 * uses the clock of the member that responds, since the booting node may have no API yet.
 */
function createBootReader(proxmox: Proxmox, node: string): () => Promise<Boot> {
  let votedAtSeconds: number | undefined

  return async () => {
    const status = await proxmox.clusterStatus({ avoid: [node] })
    if (!listUpNodes(status.members).includes(node)) return readProgress(proxmox, node, status)

    const nowSeconds = await proxmox.nodeTime(status.members.find(({ local }) => local)?.name ?? node)
    votedAtSeconds ??= nowSeconds
    return readProgress(proxmox, node, status, nowSeconds - votedAtSeconds)
  }
}

const bootTexts = defineTexts({
  en: {
    booting: '{node} is still booting: {stage}.',
    stalled: '{node} has not finished booting after {minutes} minutes: {stage}.',
    vote: 'it has not joined the cluster yet',
    api: 'its API does not answer yet',
    ha: 'its HA service has not started yet',
    guests: 'it has yet to start its guests with `onboot`',
  },
  es: {
    booting: '{node} todavía está arrancando: {stage}.',
    stalled: '{node} no ha terminado de arrancar tras {minutes} minutos: {stage}.',
    vote: 'aún no se ha unido al clúster',
    api: 'su API aún no responde',
    ha: 'su servicio de HA aún no se ha iniciado',
    guests: 'le falta iniciar sus guests con `onboot`',
  },
})

export function describeBoot(node: string, { verdict, awaits }: OpenBoot, language: Language): string {
  const texts = bootTexts[language]
  const stage = texts[awaits]
  if (verdict === 'booting') return interpolate(texts.booting, { node, stage })
  return interpolate(texts.stalled, { node, stage, minutes: bootLimitMs / 60_000 })
}
