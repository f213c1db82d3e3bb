/**
 * Distinguishes a cluster that was shut down on purpose from one that has failed, so that nobody is sent to check the
 * network.
 *
 * Both look the same to the API client: no node answers. The difference is the record that `cluster shutdown` stores in
 * Redis. While that record is open, the error "Proxmox is unreachable" keeps its code, but says when and why the
 * cluster was shut down and offers `cluster start`.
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

/** For the job that has stopped a guest. Those that the shutdown of the cluster has stopped are meant to run again. */
export const leavesGuestOff = (job: { worker: string } | undefined): boolean => job !== undefined && !isPowerJob(job)

/** When the last node got its command. It is 0 if none did. */
const findLastCommandMs = ({ nodes }: ShutdownRecord): number =>
  Math.max(0, ...nodes.map(({ commandedAtMs = 0 }) => commandedAtMs))

/** Whether the cluster is on its way down, off or on its way up: neither `cluster start` nor people have brought it back. */
export function isUnfinished(record: ShutdownRecord | undefined): record is ShutdownRecord {
  if (!record || record.phase === 'started') return false

  // A later shutdown continues the record, so a return counts only if it came after the last command.
  const { backByHandAtMs } = record
  return backByHandAtMs === undefined || backByHandAtMs < findLastCommandMs(record)
}

/**
 * Whether a cluster that still answers is on its way down. The job of a shutdown lasts until the nodes are silent.
 * @param liveJobs the jobs of the cluster that have not ended
 */
export function isShuttingDown(record: ShutdownRecord | undefined, liveJobs: readonly { id: string }[]): boolean {
  return isUnfinished(record) && liveJobs.some(({ id }) => id === record.shown.job)
}

/** Why a cluster does not answer, and the next step. There is no result unless its nodes were shut down on purpose. */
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
  const orderedBy = record.orderedBy === 'ups' && outage?.isOrderedOnMains ? 'nut' : record.orderedBy

  const texts = outageTexts[locale.language]
  const values = { cluster, time: timestampMarkup(commandedAtMs, locale) }
  const { hint, button } = texts
  return { title: interpolate(texts.title, values), says: interpolate(texts[orderedBy], values), hint, button }
}

/** The same as a message of its own, for a place in which nobody has typed a command. */
export async function buildShutdownNotice(power: Power, cluster: string, locale: Locale): Promise<Message | undefined> {
  const outage = await describePlannedOutage(power, cluster, locale)
  return outage && { title: outage.title, state: 'info', text: `${outage.says} ${outage.hint}` }
}

/** A node without power does not refuse connections, so a request to it often times out and counts as slow. */
export const isNoAnswer = (code: string | undefined): boolean =>
  code === 'proxmox-unreachable' || code === 'proxmox-slow'

/** Returns a replacement text for the error, keyed by its code, if it comes from a cluster that was shut down. */
export async function explainOutage(power: Power, error: UserError | Unavailable, locale: Locale): Promise<OwnErrors> {
  if (!(error instanceof Unavailable) || !isNoAnswer(error.code)) return {}

  const cluster = error.service.replace(/^Proxmox /, '')
  const outage = await describePlannedOutage(power, cluster, locale)
  return outage ? { [error.code]: outage } : {}
}
