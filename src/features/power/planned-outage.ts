/**
 * Tells a cluster that was shut down on purpose from one that has failed, so that we don't send users to check the
 * network for nothing.
 *
 * Both look the same to the API client, since no node responds. The difference is the record that `cluster shutdown`
 * stores in Redis. Until the cluster is back, the "Proxmox is unreachable" error keeps its code, but its text says when
 * and why the cluster was shut down and suggests `cluster start`.
 */
import { type ErrorText, Unavailable, type UserError } from '../../core/errors.ts'
import { defineTexts, interpolate, type Locale } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import { timestampMarkup } from '../../core/time.ts'
import type { OwnErrors } from '../../syntax/error-message.ts'
import type { Power } from './power.ts'
import type { ShutdownRecord } from './shutdown-record.ts'

const outageTexts = defineTexts({
  en: {
    title: 'Cluster {cluster} is shut down',
    person: 'Cluster {cluster} does not answer because it was shut down on request, on {time}.',
    ups: 'Cluster {cluster} does not answer because Quorum shut it down on {time}: its UPS was on battery.',
    nut: 'Cluster {cluster} does not answer because Quorum shut it down on {time}: NUT had ordered it (FSD).',
    hint: 'To bring it back as it was: `cluster start`',
    button: 'Start the cluster',
  },
  es: {
    title: 'El clúster {cluster} está apagado',
    person: 'El clúster {cluster} no responde porque alguien pidió apagarlo, el {time}.',
    ups: 'El clúster {cluster} no responde porque Quorum lo apagó el {time}: su UPS funcionaba con batería.',
    nut: 'El clúster {cluster} no responde porque Quorum lo apagó el {time}: NUT lo había ordenado (FSD).',
    hint: 'Para dejarlo como estaba: `cluster start`',
    button: 'Encender el clúster',
  },
})

export const isPowerJob = ({ worker }: { worker: string }): boolean =>
  worker === 'cluster-shutdown' || worker === 'cluster-start'

/**
 * Given the job that stopped a guest, returns whether the guest is meant to stay off. That isn't the case after a
 * cluster shutdown, or if there is no such job.
 */
export const leavesGuestOff = (job: { worker: string } | undefined): boolean => job !== undefined && !isPowerJob(job)

/** Returns when the last node was told to shut down, or 0 if none was. */
const findLastCommandMs = ({ nodes }: ShutdownRecord): number =>
  Math.max(0, ...nodes.map(({ commandedAtMs = 0 }) => commandedAtMs))

/**
 * Returns whether the cluster is shutting down, off or starting, and hasn't yet been brought back by `cluster start` or
 * by hand.
 */
export function isUnfinished(record: ShutdownRecord | undefined): record is ShutdownRecord {
  if (!record || record.phase === 'started') return false

  // A later shutdown reuses the record, so ignore a return by hand from before the last node shutdown.
  const { backByHandAtMs } = record
  return backByHandAtMs === undefined || backByHandAtMs < findLastCommandMs(record)
}

/**
 * Returns whether the shutdown job is still running, which it does until the nodes stop responding.
 * @param liveJobs the cluster's unfinished jobs
 */
export function isShuttingDown(record: ShutdownRecord | undefined, liveJobs: readonly { id: string }[]): boolean {
  return isUnfinished(record) && liveJobs.some(({ id }) => id === record.shown.job)
}

/** Explains why the cluster isn't responding. Returns `undefined` unless its nodes were shut down on purpose. */
async function describePlannedOutage(
  power: Power,
  cluster: string,
  locale: Locale,
): Promise<(ErrorText & { title: string }) | undefined> {
  const record = await power.readShutdown(cluster)
  if (!isUnfinished(record)) return undefined

  const commandedAtMs = findLastCommandMs(record)
  if (commandedAtMs === 0) return undefined

  const { outage } = await power.readUpsState(cluster)
  // Attribute the shutdown to NUT (Network UPS Tools) if it requested one while mains power was fine.
  const orderedBy = record.orderedBy === 'ups' && outage?.isOrderedOnMains ? 'nut' : record.orderedBy

  const texts = outageTexts[locale.language]
  const values = { cluster, time: timestampMarkup(commandedAtMs, locale) }
  const { hint, button } = texts
  return { title: interpolate(texts.title, values), says: interpolate(texts[orderedBy], values), hint, button }
}

/** Builds a standalone message saying that the cluster is shut down, for use outside a command's reply. */
export async function buildShutdownNotice(power: Power, cluster: string, locale: Locale): Promise<Message | undefined> {
  const outage = await describePlannedOutage(power, cluster, locale)
  return outage && { title: outage.title, state: 'info', text: `${outage.says} ${outage.hint}` }
}

/**
 * Returns whether the error code can mean that the nodes are off. `proxmox-slow` counts too, because requests to a node
 * without power often time out instead of being refused.
 */
export const isNoAnswer = (code: string | undefined): boolean =>
  code === 'proxmox-unreachable' || code === 'proxmox-slow'

/** Returns a replacement text for the error, keyed by its code, if a planned shutdown caused it. Otherwise `{}`. */
export async function explainOutage(power: Power, error: UserError | Unavailable, locale: Locale): Promise<OwnErrors> {
  if (!(error instanceof Unavailable) || !isNoAnswer(error.code)) return {}

  // The service is named after its cluster, such as `Proxmox main`.
  const cluster = error.service.replace(/^Proxmox /, '')
  const outage = await describePlannedOutage(power, cluster, locale)
  return outage ? { [error.code]: outage } : {}
}
