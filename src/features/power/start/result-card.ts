/**
 * Builds the final chat message of `cluster start`: the overall result, what is still wrong, and each guest's downtime.
 *
 * A cluster can have hundreds of guests, so the table only lists the 20 longest downtimes, and guests that aren't
 * running are grouped by reason. If work is left, a button runs `cluster start` again, which only does the remaining
 * work.
 */
import { joinGuestNames } from '../../../cluster/guests/selection.ts'
import { commandButton, type Field, optionalField, type Table } from '../../../core/message.ts'
import { tableOf } from '../../../core/table.ts'
import { formatDuration } from '../../../core/time.ts'
import type { Outcome } from '../../../core/worker.ts'
import { waitForCephMinutes } from './ceph.ts'
import type { StartContext } from './context.ts'
import { isPartialStart, type StartedGuest, type StartReport } from './report.ts'

type TextContext = Pick<StartContext, 'translate' | 'strings' | 'job'>

const maxRowCount = 20
const maxReasonCount = 5

export function describeReport(report: StartReport, context: TextContext): Outcome & { title: string } {
  const { translate, strings } = context
  const forced = [...report.running, ...report.notRunning].filter(({ wasForced }) => wasForced)
  const moved = report.moved.map(({ name, node }) => ({ name: `${name} (${node})` }))

  const outcome: Outcome & { title: string } = {
    title: buildTitle(report, context),
    fields: [
      ...describeRestored(report, context),
      ...optionalField(translate('stoppedAgain'), joinGuestNames(report.stoppedAgain, strings)),
      ...optionalField(translate('keptOff'), joinGuestNames(report.keptOff, strings)),
      ...optionalField(translate('moved'), joinGuestNames(moved, strings)),
      ...optionalField(translate('forced'), joinGuestNames(forced, strings)),
      ...describeDowntimes(report.running, context),
    ],
    warnings: [...listGuestWarnings(report, context), ...listClusterWarnings(report, context)],
  }
  if (report.running.length > 0) outcome.table = tabulateDowntimes(report.running, context)
  if (isPartialStart(report)) outcome.actions = [commandButton('cluster start', translate('finish'))]
  return outcome
}

function buildTitle(report: StartReport, { translate, job }: TextContext): string {
  const { running, notRunning, missingNodes } = report
  const total = running.length + notRunning.length
  const values = { cluster: job.cluster, count: running.length, total, nodes: missingNodes.join(', ') }

  if (missingNodes.length > 0) return translate('upWithoutNodes', values)
  if (isPartialStart(report)) return translate('partlyUp', values)
  return translate(total === 0 ? 'upWithoutGuests' : 'up', values)
}

function describeRestored({ ceph, ha }: StartReport, { translate }: TextContext): Field[] {
  const fields: Field[] = []
  if (ceph.state === 'serving') {
    const flags = ceph.clearedFlags.join(', ')
    fields.push({ name: 'Ceph', value: flags === '' ? translate('cephServes') : translate('flagsCleared', { flags }) })
  }
  if (ha === 'armed') fields.push({ name: 'HA', value: translate('haArmed') })
  return fields
}

/** Returns the warnings about guests. Guests that aren't running for the same reason share one warning. */
function listGuestWarnings(
  { notRunning, gone, stillRunning, unread, ha }: StartReport,
  { translate, strings }: TextContext,
): string[] {
  const isHaActive = ha === 'armed' || ha === 'restored'
  const findReason = ({ obstacle, isHaManaged, seen }: StartReport['notRunning'][number]): string => {
    switch (obstacle?.kind) {
      case 'node-off':
        return translate(isHaManaged && isHaActive ? 'leftToHa' : 'nodeOff', { node: obstacle.node })
      case 'no-storage':
        return translate('noStorage', { storage: obstacle.storage })
      case 'failed':
        return obstacle.why
      default:
        // Nothing stopped us from starting the guest, so go by the state in which we last saw it.
        if (!seen || seen.condition === 'stopped') return translate('notRunningAfterStart')
        if (seen.condition === 'start-failed' || seen.condition === 'starting') return translate('startOpen')
        return translate('otherStatus', { status: seen.status })
    }
  }

  const guestsByReason = Map.groupBy(notRunning, findReason)

  const reasons = [...guestsByReason]
  const warnings = reasons
    .slice(0, maxReasonCount)
    .map(([reason, guests]) => translate('notRunning', { names: joinGuestNames(guests, strings), reason }))
  const others = reasons.slice(maxReasonCount).flatMap(([, guests]) => guests)
  if (others.length > 0) warnings.push(translate('othersNotRunning', { names: joinGuestNames(others, strings) }))
  if (unread.length > 0) warnings.push(translate('unread', { names: joinGuestNames(unread, strings) }))
  if (gone.length > 0) warnings.push(translate('gone', { names: joinGuestNames(gone, strings) }))
  if (stillRunning.length > 0)
    warnings.push(translate('stillRunning', { names: joinGuestNames(stillRunning, strings) }))
  return warnings
}

function listClusterWarnings(
  { missingNodes, ceph, ha, unmanagedSids }: StartReport,
  { translate, strings }: TextContext,
): string[] {
  const nodes = missingNodes.join(', ')
  const flags = ceph.keptFlags.join(', ')

  const warnings: string[] = []
  if (nodes !== '') warnings.push(translate('nodesMissing', { nodes }))
  if (ceph.state === 'not-serving') warnings.push(translate('cephNotServing', { minutes: waitForCephMinutes }))

  const isNooutKept = ceph.state === 'serving' && nodes !== '' && flags === 'noout'
  if (isNooutKept) warnings.push(translate('nooutKept', { nodes }))
  else if (flags !== '') warnings.push(translate('flagsKept', { flags }))

  const unmanaged = unmanagedSids.map((name) => ({ name }))
  if (unmanaged.length > 0) warnings.push(translate('haUnmanaged', { names: joinGuestNames(unmanaged, strings) }))
  if (ha === 'held') warnings.push(translate('haHeld'))
  if (ha === 'not-armed-yet') warnings.push(translate('haNotArmed'))
  return warnings
}

/** Sorts by downtime, longest first. Guests without a measured downtime come last. */
function sortByDowntime(guests: readonly StartedGuest[]): StartedGuest[] {
  const rank = ({ downtimeSeconds }: StartedGuest) => (typeof downtimeSeconds === 'number' ? downtimeSeconds : -1)
  return guests.toSorted((a, b) => rank(b) - rank(a))
}

function tabulateDowntimes(guests: readonly StartedGuest[], { translate }: TextContext): Table {
  const rows = sortByDowntime(guests)
    .slice(0, maxRowCount)
    .map(({ name, vmid, downtimeSeconds }) => {
      const downtime =
        typeof downtimeSeconds === 'number' ? formatDuration(downtimeSeconds) : translate(downtimeSeconds)
      return [`${name} (${vmid})`, downtime]
    })
  return tableOf([translate('guest'), translate('downtime')], rows)
}

/** Summarizes the downtimes that don't fit in the table. */
function describeDowntimes(guests: readonly StartedGuest[], { translate }: TextContext): Field[] {
  const others = sortByDowntime(guests).slice(maxRowCount)
  if (others.length === 0) return []

  const sentences = [translate('longestListed', { listed: maxRowCount, total: guests.length })]
  const longestSeconds = others[0]!.downtimeSeconds
  if (typeof longestSeconds === 'number')
    sentences.push(translate('othersAtMost', { time: formatDuration(longestSeconds) }))

  const unknownCount = others.filter(({ downtimeSeconds }) => downtimeSeconds === 'unknown').length
  if (unknownCount > 0) sentences.push(translate('othersUnknown', { count: unknownCount }))
  return [{ name: translate('downtime'), value: sentences.join(' ') }]
}
