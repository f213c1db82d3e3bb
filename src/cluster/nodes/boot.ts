/**
 * Reads how far a node's boot has come, and waits for its end. `judgeBoot` has the stages and decides.
 *
 * Nothing is stored, so after a crash a wait begins again with its whole limit.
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
/** The judge ends the wait for `startall`. This limits only one that starts guests without end. */
const maxGuestStartsMs = 24 * 3600_000

/** When a node has booted, on its own clock. */
export async function readBoot(proxmox: Proxmox, node: string): Promise<{ atSeconds: number; uptimeSeconds: number }> {
  // The clock is read first, so that a slow answer never makes the boot look later than it was.
  const nowSeconds = await proxmox.nodeTime(node, { wait: 'routine' })
  const { uptime } = await proxmox.hostStatus(node, { wait: 'routine' })
  return { atSeconds: nowSeconds - uptime, uptimeSeconds: uptime }
}

/** For a node that is known to have been switched on: any node without a vote or an API counts as booting. */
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
  if (!isRecentBoot(uptimeSeconds) && !findBootStart(seen)) return { verdict: 'booted' }
  return judgeBoot({ seen, secondsSinceVote })
}

/** The context of a job fits as it is. */
interface Waiter {
  proxmox: Proxmox
  pollUntil(read: () => Promise<'met' | undefined>, times: { intervalMs: number; timeoutMs: number }): Promise<unknown>
}

/** @returns `booted` once the stage `through` is over, or else `stalled`. A node that has not rebooted is `booted` at once. */
export async function waitForBoot(waiter: Waiter, node: string, through: BootStage = 'guests'): Promise<Boot> {
  const read = followBoot(waiter.proxmox, node)
  let boot: Boot = judgeBoot({ seen: 'no-vote' })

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

/** @throws UserError if the boot stalls */
export async function requireBoot(context: Waiter & { job: { language: Language } }, node: string): Promise<void> {
  const boot = await waitForBoot(context, node)
  if (boot.verdict === 'booted') return
  throw new UserError('boot-stalled', { node, cause: describeBoot(node, boot, context.job.language) })
}

/** Counts the time since the node's vote on the clock of the member that answers, since the node may have no API. */
function followBoot(proxmox: Proxmox, node: string): () => Promise<Boot> {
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
