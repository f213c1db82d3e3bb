/**
 * Lays out a recap, the summary of what happened during a period, as one chat message (a card) that fits on a phone.
 *
 * There are sections for open incidents, past incidents, cluster shutdowns and starts, other changes, and failed
 * backups. If the text is too long, we drop the oldest lines of the longest section and add a button that gets the full
 * recap as a file. Any data that couldn't be read is always mentioned.
 */
import { asDetail } from '../../core/cards/marks.ts'
import { joinInSentence } from '../../core/cards/name-list.ts'
import { interpolate } from '../../core/language.ts'
import { type Action, commandButton, type Field, type Message, optionalField, type State } from '../../core/message.ts'
import { timestampMarkup, timestampsAsText } from '../../core/time.ts'
import { joinSentences } from '../incidents/cards/guest-sentences.ts'
import { plural, type RenderContext } from '../incidents/cards/incident-lines.ts'
import { isOnlyAboutNodes } from '../incidents/maintenance.ts'
import type { Change, Recap } from './recap.ts'
import {
  describeBackups,
  describeChangeGroup,
  describeGap,
  describeOpenIncident,
  describePastIncident,
  describeTimeWithin,
} from './sentences.ts'
import { groupBackups, groupChanges } from './sum-up.ts'
import { texts } from './texts.ts'

export interface CardOptions {
  /** A paragraph to put at the top of the text. */
  opening?: string
  /** Whether to attach the full recap as a text file. */
  hasFile?: boolean
}

/** Leaves a margin below the 1500 characters of a card's text that Discord shows. */
const maxTextLength = 1400
/** This limit and `maxLinesInFile` apply per section. */
const maxLinesOnCard = 10
const maxLinesInFile = 1000
const weekMs = 7 * 86_400_000

interface Section {
  name: 'open' | 'incidents' | 'power' | 'changes' | 'backups'
  /** The newest lines of the section, sorted oldest first. */
  lines: string[]
  /** The number of lines before any were dropped. */
  totalCount: number
}

export function recapCard(recap: Recap, context: RenderContext, options: CardOptions = {}): Message {
  const strings = texts[context.language]
  const { subject, cluster, sinceMs, gaps, silentGuests = [] } = recap

  const sections = listSections(recap, context, options.hasFile ? maxLinesInFile : maxLinesOnCard)
  const visibleSections = shorten(sections, maxTextLength - (options.opening?.length ?? 0), context)
  const isShortened = visibleSections.some(({ lines, totalCount }) => lines.length < totalCount)

  // Build the text. From the top, it has the opening, any silent guests, and then the sections.
  const paragraphs = visibleSections.map((section) => formatSection(section, context))
  if (sections.length === 0) paragraphs.push(gaps.length === 0 ? strings.quiet : strings.nothingFound)
  else if (recap.openIncidents.length === 0) paragraphs.unshift(strings.nothingOpen)
  if (silentGuests.length > 0)
    paragraphs.unshift(interpolate(strings.silent, { guests: joinInSentence(silentGuests, context.language) }))
  if (options.opening !== undefined) paragraphs.unshift(options.opening)

  // Add the buttons, and the notes on what is left out or unknown.
  const fullRecapCommand = `${buildRecapCommand(recap, formatSince(sinceMs))} all:true`
  const actions = listButtons(recap, sections, context)
  const notes = listNotes(recap, sections, context, options)
  if (isShortened && !options.hasFile) {
    notes.unshift(interpolate(strings.leftOut, { line: fullRecapCommand }))
    actions.push(commandButton(fullRecapCommand, strings.buttons.all))
  }

  const fields: Field[] = optionalField(strings.unknown, gaps.map((gap) => describeGap(gap, context)).join(' '))
  fields.push(...optionalField(strings.notListed, joinSentences(notes)).map(asDetail))

  let subjectName = cluster
  if (subject.kind === 'guest') subjectName = subject.name
  if (subject.kind === 'node') subjectName = subject.node

  const title = interpolate(strings.title, {
    subject: subjectName,
    since: timestampMarkup(sinceMs, context),
    verdict: sumUp(recap, context),
  })
  const card: Message = { title, state: chooseState(recap), text: paragraphs.join('\n\n'), fields, actions }
  if (options.hasFile) {
    const fullText = [title, ...sections.map((section) => formatSection(section, context))].join('\n\n')
    card.files = [{ name: 'recap.txt', text: `${timestampsAsText(fullText)}\n` }]
  }
  return card
}

/** Returns a one-line summary, such as `1 incident still open, 4 changes`. */
export function sumUp(recap: Recap, { language }: RenderContext): string {
  const { counts } = texts[language]
  const parts = [
    [counts.open, recap.openIncidents.length],
    [counts.silent, recap.silentGuests?.length ?? 0],
    [counts.incidents, recap.pastIncidents.length],
    [counts.changes, recap.changes.length],
    [counts.backups, recap.failedBackups.length],
  ] as const

  const phrases = parts
    .filter(([, count]) => count > 0)
    .map(([forms, count]) => interpolate(plural(forms, count), { count }))
  if (phrases.length > 0) return phrases.join(', ')
  return recap.gaps.length === 0 ? counts.quiet : counts.nothingFound
}

/**
 * Returns `warning` if something still needs attention, `stale` if data is missing, and otherwise `info`. Problems that
 * only concern spare nodes, which are off on purpose, are ignored.
 */
function chooseState(recap: Recap): State {
  const { failedBackups, gaps, silentGuests = [], spares = [] } = recap
  const openIncidents = recap.openIncidents.filter((incident) => !isOnlyAboutNodes(incident, spares))
  const lacksBackup = failedBackups.some(({ laterSuccess }) => typeof laterSuccess !== 'number')
  if (openIncidents.length > 0 || silentGuests.length > 0 || lacksBackup) return 'warning'
  return gaps.some((gap) => gap.kind !== 'nodes' || !gap.areSpares) ? 'stale' : 'info'
}

/**
 * Returns whether the change is a cluster shutdown, start or abort. These get their own section, because the many guest
 * starts that follow would otherwise push them off the card.
 */
const isAboutPower = ({ deed, order }: Change): boolean =>
  deed.kind === 'abort' || order?.path === 'cluster shutdown' || order?.path === 'cluster start'

/** Builds the non-empty sections. Only the last `maxLines` items are formatted, because formatting times is slow. */
function listSections(recap: Recap, context: RenderContext, maxLines: number): Section[] {
  function toSection<T>(
    name: Section['name'],
    items: readonly T[],
    describe: (item: T, recap: Recap, context: RenderContext) => string,
  ): Section {
    const lines = items.slice(-maxLines).map((item) => describe(item, recap, context))
    return { name, lines, totalCount: items.length }
  }

  const sections = [
    toSection('open', recap.openIncidents, describeOpenIncident),
    toSection('incidents', recap.pastIncidents, describePastIncident),
    toSection('power', groupChanges(recap.changes.filter(isAboutPower)), describeChangeGroup),
    toSection('changes', groupChanges(recap.changes.filter((change) => !isAboutPower(change))), describeChangeGroup),
    toSection('backups', groupBackups(recap.failedBackups), describeBackups),
  ]
  return sections.filter(({ totalCount }) => totalCount > 0)
}

/** Drops the oldest line of the section with the most lines until the text fits. On a tie, the later section loses. */
function shorten(sections: readonly Section[], maxLength: number, context: RenderContext): Section[] {
  const shortened = sections.map((section) => ({ ...section, lines: section.lines.slice(-maxLinesOnCard) }))
  const measure = (): number => shortened.map((section) => formatSection(section, context)).join('\n\n').length

  while (measure() > maxLength) {
    const longest = shortened.reduce((a, b) => (b.lines.length >= a.lines.length ? b : a))
    longest.lines.shift()
  }
  return shortened
}

function formatSection({ name, lines, totalCount }: Section, { language }: RenderContext): string {
  const strings = texts[language]
  const outputLines = [`${strings.headings[name]}:`, ...lines.map((line) => `• ${line}`)]
  if (lines.length < totalCount) outputLines.push(interpolate(strings.earlier, { count: totalCount - lines.length }))
  return outputLines.join('\n')
}

/** Returns the sentences that explain what the recap doesn't list. */
function listNotes(recap: Recap, sections: readonly Section[], context: RenderContext, options: CardOptions): string[] {
  const strings = texts[context.language]
  const { subject, sinceMs, routineBackupCount } = recap
  const notes: string[] = []

  const isFileCut = options.hasFile && sections.some(({ totalCount }) => totalCount > maxLinesInFile)
  if (isFileCut) notes.push(interpolate(strings.fileIsCut, { count: maxLinesInFile }))

  if (subject.kind === 'guest' && subject.fromMs >= sinceMs) {
    notes.push(
      interpolate(strings.formerGuest, {
        vmid: subject.vmid,
        when: describeTimeWithin(subject.fromMs, recap, context),
      }),
    )
  }
  if (routineBackupCount > 0) {
    notes.push(interpolate(plural(strings.routineBackups, routineBackupCount), { count: routineBackupCount }))
  }

  // Point out that some changes leave no task, so that a user looking for one doesn't conclude it never happened.
  if (subject.kind !== 'cluster' || sections.length === 0) notes.push(strings.withoutTask)
  return notes
}

function listButtons(recap: Recap, sections: readonly Section[], { language }: RenderContext): Action[] {
  const { buttons } = texts[language]
  const { openIncidents, pastIncidents, sinceMs, nowMs } = recap
  const actions: Action[] = []

  const [incident, second] = openIncidents.length > 0 ? openIncidents : pastIncidents
  const listLine = openIncidents.length > 0 ? 'incident list' : 'incident list all:true'
  if (second) actions.push(commandButton(listLine, buttons.incidents))
  else if (incident) actions.push(commandButton(`incident show ${incident.id}`, buttons.incident))

  // If a short period turned up nothing, offer the last seven days.
  const shouldOfferWeek = sections.length === 0 && nowMs - sinceMs < weekMs
  if (shouldOfferWeek) actions.push(commandButton(buildRecapCommand(recap, '7d'), buttons.week))
  return actions
}

/**
 * Builds a command such as `recap 100 since:7d`. A deleted guest is specified by name, because another guest may have
 * its VMID by now. A name with a space is a placeholder such as `guest 100`, which can't be used.
 */
function buildRecapCommand({ subject }: Recap, since: string): string {
  const words = ['recap']
  if (subject.kind === 'node') words.push(subject.node)
  if (subject.kind === 'guest') {
    const isNamedAndDeleted = Number.isFinite(subject.untilMs) && !subject.name.includes(' ')
    words.push(isNamedAndDeleted ? subject.name : String(subject.vmid))
  }
  return [...words, `since:${since}`].join(' ')
}

/** Formats a time like `2026-12-24T22:00Z`, which means the same moment whenever and wherever the command is run. */
const formatSince = (sinceMs: number): string => `${new Date(sinceMs).toISOString().slice(0, 16)}Z`
