/** The last card of a start: the verdict, what is still wrong, and the downtime of each guest. */
import { listNames } from '../../../cluster/guests/selection.ts'
import { commandButton, type Field, optionalField, type Table } from '../../../core/message.ts'
import { known } from '../../../core/observed.ts'
import { tableOf } from '../../../core/table.ts'
import { formatDuration } from '../../../core/time.ts'
import type { Outcome } from '../../../core/worker.ts'
import { waitForCephMinutes } from './ceph.ts'
import type { StartContext } from './context.ts'
import { isUnfinished, type RunningGuest, type StartReport } from './report.ts'

type Writer = Pick<StartContext, 'say' | 'words' | 'job'>

const maxRowCount = 20
const maxReasonCount = 5

export function describeReport(report: StartReport, writer: Writer): Outcome {
  const { say, words } = writer
  const forced = [...report.running, ...report.notRunning].filter(({ wasForced }) => wasForced)
  const moved = report.moved.map(({ name, node }) => ({ name: `${name} (${node})` }))

  const outcome: Outcome = {
    verified: known(report.running.length),
    title: describeVerdict(report, writer),
    fields: [
      ...describeRestored(report, writer),
      ...optionalField(say('stoppedAgain'), listNames(report.stoppedAgain, words)),
      ...optionalField(say('keptOff'), listNames(report.keptOff, words)),
      ...optionalField(say('moved'), listNames(moved, words)),
      ...optionalField(say('forced'), listNames(forced, words)),
      ...describeDowntimes(report.running, writer),
    ],
    warnings: [...warnOfGuests(report, writer), ...warnOfCluster(report, writer)],
  }
  if (report.running.length > 0) outcome.table = tabulateDowntimes(report.running, writer)
  if (isUnfinished(report)) outcome.actions = [commandButton('cluster start', say('finish'))]
  return outcome
}

function describeVerdict(report: StartReport, { say, job }: Writer): string {
  const { running, notRunning, missingNodes } = report
  const total = running.length + notRunning.length
  const values = { cluster: job.cluster, count: running.length, total, nodes: missingNodes.join(', ') }

  if (missingNodes.length > 0) return say('upWithoutNodes', values)
  if (isUnfinished(report)) return say('partlyUp', values)
  return say(total === 0 ? 'upWithoutGuests' : 'up', values)
}

function describeRestored({ ceph, ha }: StartReport, { say }: Writer): Field[] {
  const fields: Field[] = []
  if (ceph.state === 'serving') {
    const flags = ceph.clearedFlags.join(', ')
    fields.push({ name: 'Ceph', value: flags === '' ? say('cephServes') : say('flagsCleared', { flags }) })
  }
  if (ha === 'armed') fields.push({ name: 'HA', value: say('haArmed') })
  return fields
}

/** Guests with the same reason share one warning. */
function warnOfGuests({ notRunning, gone, stillRunning, unread, ha }: StartReport, { say, words }: Writer): string[] {
  const isHaActive = ha === 'armed' || ha === 'restored'
  const findReason = ({ obstacle, isHaManaged, seen }: StartReport['notRunning'][number]): string => {
    switch (obstacle?.kind) {
      case 'node-off':
        return say(isHaManaged && isHaActive ? 'leftToHa' : 'nodeOff', { node: obstacle.node })
      case 'no-storage':
        return say('noStorage', { storage: obstacle.storage })
      case 'failed':
        return obstacle.why
      default:
        if (!seen || seen.condition === 'stopped') return say('notRunningAfterStart')
        if (seen.condition === 'start-failed' || seen.condition === 'starting') return say('startOpen')
        return say('otherStatus', { status: seen.status })
    }
  }

  const guestsByReason = new Map<string, { name: string }[]>()
  for (const guest of notRunning) {
    const reason = findReason(guest)
    const guests = guestsByReason.get(reason) ?? []
    guests.push(guest)
    guestsByReason.set(reason, guests)
  }

  const reasons = [...guestsByReason]
  const warnings = reasons
    .slice(0, maxReasonCount)
    .map(([reason, guests]) => say('notRunning', { names: listNames(guests, words), reason }))
  const others = reasons.slice(maxReasonCount).flatMap(([, guests]) => guests)
  if (others.length > 0) warnings.push(say('othersNotRunning', { names: listNames(others, words) }))
  if (unread.length > 0) warnings.push(say('unread', { names: listNames(unread, words) }))
  if (gone.length > 0) warnings.push(say('gone', { names: listNames(gone, words) }))
  if (stillRunning.length > 0) warnings.push(say('stillRunning', { names: listNames(stillRunning, words) }))
  return warnings
}

function warnOfCluster({ missingNodes, ceph, ha, unmanagedSids }: StartReport, { say, words }: Writer): string[] {
  const nodes = missingNodes.join(', ')
  const flags = ceph.keptFlags.join(', ')

  const warnings: string[] = []
  if (nodes !== '') warnings.push(say('nodesMissing', { nodes }))
  if (ceph.state === 'not-serving') warnings.push(say('cephNotServing', { minutes: waitForCephMinutes }))

  const isNooutKept = ceph.state === 'serving' && nodes !== '' && flags === 'noout'
  if (isNooutKept) warnings.push(say('nooutKept', { nodes }))
  else if (flags !== '') warnings.push(say('flagsKept', { flags }))

  const unmanaged = unmanagedSids.map((name) => ({ name }))
  if (unmanaged.length > 0) warnings.push(say('haUnmanaged', { names: listNames(unmanaged, words) }))
  if (ha === 'held') warnings.push(say('haHeld'))
  if (ha === 'not-armed-yet') warnings.push(say('haNotArmed'))
  return warnings
}

/** The longest downtime comes first, and those that were not measured last. */
function sortByDowntime(guests: readonly RunningGuest[]): RunningGuest[] {
  const rank = ({ downtimeSeconds }: RunningGuest) => (typeof downtimeSeconds === 'number' ? downtimeSeconds : -1)
  return guests.toSorted((a, b) => rank(b) - rank(a))
}

function tabulateDowntimes(guests: readonly RunningGuest[], { say }: Writer): Table {
  const rows = sortByDowntime(guests)
    .slice(0, maxRowCount)
    .map(({ name, vmid, downtimeSeconds }) => {
      const downtime = typeof downtimeSeconds === 'number' ? formatDuration(downtimeSeconds) : say(downtimeSeconds)
      return [`${name} (${vmid})`, downtime]
    })
  return tableOf([say('guest'), say('downtime')], rows)
}

/** Sums up the guests that the table has no room for. */
function describeDowntimes(guests: readonly RunningGuest[], { say }: Writer): Field[] {
  const others = sortByDowntime(guests).slice(maxRowCount)
  if (others.length === 0) return []

  const sentences = [say('longestListed', { listed: maxRowCount, total: guests.length })]
  const longestSeconds = others[0]!.downtimeSeconds
  if (typeof longestSeconds === 'number') sentences.push(say('othersAtMost', { time: formatDuration(longestSeconds) }))

  const unknownCount = others.filter(({ downtimeSeconds }) => downtimeSeconds === 'unknown').length
  if (unknownCount > 0) sentences.push(say('othersUnknown', { count: unknownCount }))
  return [{ name: say('downtime'), value: sentences.join(' ') }]
}
