/**
 * Builds the texts and buttons for guests with a fault, for their incident's chat message and for the `why` command.
 * There are four kinds of fault:
 *
 * - Died: the guest stopped although nobody asked it to.
 * - Frozen: QEMU paused the VM after an I/O error.
 * - Halted: the VM is in some other state in which it doesn't run.
 * - Silent: the guest is running but doesn't respond.
 *
 * The cause is added by a later diagnosis, so it may still be missing. Guests with the same cause share a sentence, so
 * a full storage that freezes twenty VMs is only mentioned once.
 */
import { percentOf } from '../../../core/cards/marks.ts'
import { joinFewNames, joinFirstNames, joinInSentence } from '../../../core/cards/name-list.ts'
import { interpolate, interpolateUnchecked } from '../../../core/language.ts'
import { commandButton, lineOfAction, maxButtons } from '../../../core/message.ts'
import type { Template, Values } from '../../../core/placeholders.ts'
import { formatSize } from '../../../core/values/args.ts'
import { formatGuestSentence, getGuestName, joinSentences } from '../cards/guest-sentences.ts'
import { affectedTitle, plural, type RenderContext } from '../cards/incident-lines.ts'
import type { Situation } from '../cards/incident-situation.ts'
import { listScreenCommands } from '../cards/screen-buttons.ts'
import { listStartStep } from '../cards/start-step.ts'
import type { Incident } from '../incidents.ts'
import { msBetween } from '../timeline.ts'
import {
  activeFaultsOf,
  type FaultCause,
  type FaultProblem,
  faultsOf,
  getReportedCause,
  isAgentSilent,
  isDeath,
  isFreeze,
  isHalt,
  isSilenceEvent,
} from './guest-fault.ts'
import { faultTexts } from './texts.ts'
import { describeMoment, formatSpan } from './time-ranges.ts'
import { dependsOnGuest, escalationSeverity } from './urgency.ts'

const maxCauses = 3
const maxLogLines = 6
const maxDowntimes = 3

export const isFaultIncident = (incident: Incident): boolean => faultsOf(incident).length > 0

const keepNewestPerGuest = (faults: readonly FaultProblem[]): FaultProblem[] => [
  ...new Map(faults.map((problem) => [problem.fault.guest, problem])).values(),
]

const listGuests = (faults: readonly FaultProblem[]) => faults.map(({ fault }) => fault)

const getCause = ({ fault }: FaultProblem): FaultCause | undefined => fault.diagnosis?.cause ?? getReportedCause(fault)

const hasStartError = ({ fault }: FaultProblem): boolean => fault.startError !== undefined

export function faultIncidentTitle(incident: Incident, context: RenderContext): string {
  if (incident.state !== 'resolved') return faultTitle(activeFaultsOf(incident), context)

  const { titles } = faultTexts[context.language]
  const faults = keepNewestPerGuest(faultsOf(incident))
  // Start with the most general wording, and use a more specific one if it fits all of the faults.
  let line = faults.every(isDeath) ? faultTitle(faults, context) : formatFaultTitle(titles.wasHalted, faults)
  if (faults.every(isFreeze)) line = formatFaultTitle(titles.wasFrozen, faults)
  if (faults.every(isSilenceEvent)) line = formatFaultTitle(titles.wasSilent, faults)
  if (faults.every(isAgentSilent)) line = formatFaultTitle(titles.agentWasSilent, faults)
  return interpolate(context.strings.incidents.resolvedTitle, { line })
}

const formatFaultTitle = (texts: readonly Template<'count' | 'guest'>[], faults: readonly FaultProblem[]): string =>
  interpolate(plural(texts, faults.length), {
    count: faults.length,
    guest: faults[0] ? affectedTitle(faults[0].fault) : '',
  })

/** Returns a title such as `VM 100 (web1) stopped, cause unknown`. It only mentions a cause that all guests share. */
export function faultTitle(faults: readonly FaultProblem[], { language }: RenderContext): string {
  const { titles, shortCauses } = faultTexts[language]
  if (faults.length > 0 && faults.every(isSilenceEvent)) {
    return formatFaultTitle(faults.every(isAgentSilent) ? titles.agentSilent : titles.silent, faults)
  }

  if (faults.length > 0 && faults.every(hasStartError)) return formatFaultTitle(titles.notStarted, faults)

  let title = formatFaultTitle(titles.halted, faults)
  if (faults.every(isDeath)) title = formatFaultTitle(titles.died, faults)
  if (faults.every(isFreeze)) title = formatFaultTitle(titles.frozen, faults)

  // Collect the short text of each cause. `checking` means not diagnosed yet, and `unknown` that there is no short
  // text.
  const causes = new Set(
    faults.map((problem) => {
      const code = getCause(problem)?.code
      if (code === undefined) return 'checking'
      return code in shortCauses
        ? interpolateUnchecked(shortCauses[code as keyof typeof shortCauses], getTemplateValues(problem))
        : 'unknown'
    }),
  )
  const [cause] = causes
  if (cause === undefined || causes.size > 1 || cause === 'checking') return title
  return interpolate(cause === 'unknown' ? titles.unknown : titles.known, { title, cause })
}

/** Returns the placeholder values for a fault's cause. They vary by cause, so callers use `interpolateUnchecked`. */
function getTemplateValues(problem: FaultProblem): Values {
  const { node } = problem
  const cause = getCause(problem)
  if (cause?.code === 'failed-start') return { node, error: cause.error }
  if (cause && 'status' in cause) return { node, status: cause.status }
  if (cause?.code === 'storage-unavailable') return { node, storage: cause.storage }
  if (cause?.code !== 'storage-full') return { node }

  const { storage, usedBytes, totalBytes } = cause
  const percent = percentOf(usedBytes, totalBytes)
  return { node, storage, percent, used: formatSize(usedBytes), total: formatSize(totalBytes) }
}

/** Groups the faults by the text that `describe` returns for them, largest group first. */
function groupFaults(faults: readonly FaultProblem[], describe: (problem: FaultProblem) => string) {
  const groups = Map.groupBy(faults, describe)
  return [...groups].sort(([, a], [, b]) => b.length - a.length)
}

const describeCause = (problem: FaultProblem, { language }: RenderContext): string =>
  interpolateUnchecked(faultTexts[language].causes[getCause(problem)?.code ?? 'checking'], getTemplateValues(problem))

/** Describes the cause that all guests share or, if they differ, returns one line per cause. */
export function describeCauses(faults: readonly FaultProblem[], context: RenderContext): string {
  const causes = [...new Set(faults.map((problem) => describeCause(problem, context)))]
  return causes.length === 1 ? causes[0]! : `\n${describeNamedCauses(faults, context)}`
}

/** Returns one line for each of the most common causes, beginning with the guests that it affects. */
export function describeNamedCauses(faults: readonly FaultProblem[], context: RenderContext): string {
  const texts = faultTexts[context.language]
  const sentences = groupFaults(faults, (problem) => describeCause(problem, context))
    .slice(0, maxCauses)
    .map(([cause, group]) =>
      interpolate(texts.causeOf, {
        cause,
        guests: joinFewNames(listGuests(group).map(getGuestName), context.language),
      }),
    )
  return sentences.join('\n')
}

/** Returns what is broken, what happens next and what to do, for the chat message of an open incident. */
export function faultIncidentOutlook(incident: Incident, context: RenderContext): Situation {
  const active = activeFaultsOf(incident)
  const outlook = faultOutlook(active, context)

  const activeGuests = new Set(listGuests(active).map(({ guest }) => guest))
  const over = listGuests(keepNewestPerGuest(faultsOf(incident))).filter(({ guest }) => !activeGuests.has(guest))
  return {
    ...outlook,
    broken: joinSentences([
      describeGuestFaults(active, incident, context),
      formatGuestSentence(faultTexts[context.language].over, over, context),
    ]),
    next: joinSentences([outlook.next, describeUrgency(incident, context)]),
  }
}

/** Describes which guests are affected in what way, since when, and why. */
export function describeGuestFaults(
  faults: readonly FaultProblem[],
  incident: Pick<Incident, 'timeline'>,
  context: RenderContext,
): string {
  const texts = faultTexts[context.language]
  return joinSentences([
    describeSince(texts.frozenSince, faults.filter(isFreeze), incident, context),
    describeSince(texts.haltedSince, faults.filter(isHalt), incident, context),
    describeSince(
      texts.stoppedSince,
      faults.filter((problem) => isDeath(problem) && !hasStartError(problem)),
      incident,
      context,
    ),
    describeSince(texts.notStartedSince, faults.filter(hasStartError), incident, context),
    describeSince(texts.silentSince, faults.filter(isSilenceEvent), incident, context),
    describeCauses(faults, context),
  ])
}

export function faultOutlook(faults: readonly FaultProblem[], context: RenderContext): Omit<Situation, 'broken'> {
  const texts = faultTexts[context.language]
  return {
    next: joinSentences([
      formatGuestSentence(texts.staysFrozen, listGuests(faults.filter(isFreeze)), context),
      faults.some(isHalt) && texts.staysHalted,
      faults.some(isSilenceEvent) && texts.staysSilent,
      formatGuestSentence(texts.staysStopped, listGuests(faults.filter(isDeath)), context),
    ]),
    action: describeActions(faults, context),
    commands: listCommands(faults, context),
  }
}

function describeSince(
  texts: readonly Template<'guests' | 'nodes' | 'since'>[],
  faults: readonly FaultProblem[],
  incident: Pick<Incident, 'timeline'>,
  context: RenderContext,
): string {
  if (faults.length === 0) return ''

  const nodes = joinInSentence([...new Set(faults.map(({ node }) => node!))].sort(), context.language)
  return formatGuestSentence(texts, listGuests(faults), context, {
    nodes,
    since: describeMoment(faults[0]!.at, incident, context),
  })
}

/** Explains why this warning does or doesn't page the person on call. */
function describeUrgency(incident: Incident, context: RenderContext): string {
  if (incident.severity !== 'warning' || !dependsOnGuest(incident)) return ''

  const { onboot, agentWakesNobody } = faultTexts[context.language]
  if (activeFaultsOf(incident).every(isAgentSilent)) return agentWakesNobody

  const guests = listGuests(activeFaultsOf(incident))
  const withOnboot = (value: keyof typeof onboot) => guests.filter(({ diagnosis }) => diagnosis?.onboot === value)
  // Give the first reason why it is urgent: a guest starts at boot, HA manages it, or we couldn't find out.
  if (escalationSeverity(incident) === 'critical') {
    return (
      formatGuestSentence(onboot.yes, withOnboot('yes'), context) ||
      formatGuestSentence(onboot.ha, withOnboot('ha'), context) ||
      formatGuestSentence(onboot.unknown, withOnboot('unknown'), context)
    )
  }
  return withOnboot('no').length === guests.length ? formatGuestSentence(onboot.no, guests, context) : ''
}

type AdviceKey = keyof (typeof faultTexts.en)['actions']

const actionsByCause: Partial<Record<FaultCause['code'], AdviceKey>> = {
  'node-out-of-memory': 'freeMemory',
  'memory-limit': 'raiseLimit',
  halted: 'stopAndStart',
  'odd-state': 'checkConsole',
  probe: 'lookAndReset',
  'probe-and-agent': 'lookAndReset',
  'only-probe': 'checkService',
  agent: 'checkAgent',
  'failed-start': 'correctAndStart',
  segfault: 'start',
  abort: 'start',
  'init-crash': 'start',
  'storage-full': 'makeRoom',
  'storage-unavailable': 'restoreStorage',
}

function describeActions(faults: readonly FaultProblem[], context: RenderContext): string {
  const { actions } = faultTexts[context.language]
  const groups = groupFaults(faults, (problem) => {
    const code = getCause(problem)?.code
    const usualAction = (code && actionsByCause[code]) ?? (isFreeze(problem) ? 'checkStorage' : 'startOrResolve')
    const action = problem.fault.isManagedByHa ? 'repairHa' : usualAction
    // Leave the `{guests}` placeholder in place for now, so that guests with the same advice end up in one group.
    return interpolateUnchecked(actions[action], { ...getTemplateValues(problem), guests: '{guests}' })
  })

  const sentences = groups
    .slice(0, maxCauses)
    .map(([text, group]) =>
      interpolateUnchecked(text, { guests: joinFewNames(listGuests(group).map(getGuestName), context.language) }),
    )
  return joinSentences(sentences)
}

function listCommands(faults: readonly FaultProblem[], context: RenderContext): Situation['commands'] {
  const { language } = context
  const texts = faultTexts[language]
  const toRemedy = (problem: FaultProblem): Situation['commands'][number] => {
    const [type, vmid] = problem.fault.guest.split(':')
    const guest = getGuestName(problem.fault)
    if (isSilenceEvent(problem)) {
      const verb = type === 'vm' ? 'reset' : 'reboot'
      return { line: `${type} ${verb} ${vmid}`, label: interpolate(texts[verb], { guest }) }
    }
    const needsDiagnosis = isHalt(problem) || problem.fault.isManagedByHa
    if (needsDiagnosis) return { line: `why ${vmid}`, label: interpolate(texts.examine, { guest }) }
    return { line: `vm resume ${vmid}`, label: interpolate(texts.resume, { guest }) }
  }

  // Offer to look at the screen before a reset, but after a harmless remedy such as resuming.
  const shown = faults.slice(0, maxButtons)
  const screens = listScreenCommands(listGuests(shown.filter((problem) => !isDeath(problem))), language)
  const needsStart = (problem: FaultProblem): boolean => isDeath(problem) && !problem.fault.isManagedByHa
  const remedies = [
    ...listStartStep(listGuests(faults.filter(needsStart)), context),
    ...shown.filter((problem) => !needsStart(problem)).map(toRemedy),
  ]
  const commands = shown.some(isSilenceEvent) ? [...screens, ...remedies] : [...remedies, ...screens]

  const storage = faults.map(getTemplateValues).find((values) => values.storage !== undefined)?.storage
  if (storage === undefined) return commands

  // Only add the storage button if the command fits in the button's ID, which can't hold a long name or a dot.
  const showStorageCommand = { line: `storage show ${storage}`, label: interpolate(texts.showStorage, { storage }) }
  const fitsButton =
    lineOfAction(commandButton(showStorageCommand.line, showStorageCommand.label).id) === showStorageCommand.line
  return fitsButton ? [showStorageCommand, ...commands] : commands
}

/** Returns the lines from the nodes' logs that the causes are based on. */
export function listFaultEvidence(incident: Incident): string[] {
  const faults = incident.state === 'resolved' ? faultsOf(incident) : activeFaultsOf(incident)
  const lines = faults.map(getCause).flatMap((cause) => (cause && 'lines' in cause ? cause.lines : []))
  return lines.slice(0, maxLogLines)
}

/**
 * Returns when the guest's downtime began, following the chain of any earlier faults that this one directly replaced.
 * For example, a VM that froze at 10:00 and died at 10:05 has been down since 10:00.
 */
function findDowntimeStart({ fault: { guest }, at }: FaultProblem, incident: Incident): string {
  return faultsOf(incident)
    .filter((problem) => problem.fault.guest === guest && !isAgentSilent(problem))
    .reduceRight((start, earlier) => (earlier.over === start ? earlier.at : start), at)
}

/** Summarizes a resolved incident: how each guest ended up, and how long those that recovered were down. */
export function describeFaultOutcome(incident: Incident, context: RenderContext): string {
  const { leftDown, outcome } = context.strings.incidents
  const { stopped, downtimes } = faultTexts[context.language]
  // Each guest's last event says how its fault ended: it runs again, answers again, was stopped or was deleted.
  const lastKinds = new Map(incident.timeline.map(({ event }) => [event?.guest, event?.kind]))
  const ended = keepNewestPerGuest(faultsOf(incident)).filter(({ over }) => over !== undefined)
  const listEndedBy = (kind: string) => ended.filter(({ fault }) => lastKinds.get(fault.guest) === kind)

  const running = listEndedBy('guest.back')
  const answering = listEndedBy('guest.answers')
  // Don't report a downtime if only the agent was silent, since the guest may have been working the whole time.
  const wereDown = [...running, ...answering.filter((problem) => !isAgentSilent(problem))]
  const times = wereDown
    .map((problem) => ({ ...problem, at: findDowntimeStart(problem, incident) }))
    .map(
      ({ fault, at, over }) =>
        `${getGuestName(fault)} ${formatSpan(msBetween(at, over!) / 1000, [{ at, over }], incident)}`,
    )

  return joinSentences([
    // `leftDown` has the same text for one guest and for several.
    formatGuestSentence([leftDown, leftDown], listGuests(activeFaultsOf(incident)), context),
    formatGuestSentence(outcome.running, listGuests(running), context),
    formatGuestSentence(outcome.answers, listGuests(answering), context),
    formatGuestSentence(stopped, listGuests(listEndedBy('guest.off')), context),
    formatGuestSentence(outcome.deleted, listGuests(listEndedBy('guest.deleted')), context),
    times.length > 0 && interpolate(downtimes, { guests: joinFirstNames(times, context.language, maxDowntimes) }),
  ])
}
