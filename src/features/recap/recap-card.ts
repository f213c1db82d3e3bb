/**
 * Lays out a recap, the summary of what happened in a period, as one chat message that fits a phone.
 *
 * It has a section each for open incidents, past incidents, power, changes and failed backups. If the text is too long,
 * the fullest section loses its oldest lines, and a button offers everything as a file. What could not be read is
 * always named.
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
  /** The first line of the text. */
  opening?: string
  /** Every sentence is attached as a file. */
  hasFile?: boolean
}

/** Discord shows 1500 characters of a card's text. */
const maxTextLength = 1400
const maxLinesOnCard = 10
const maxLinesInFile = 1000
const weekMs = 7 * 86_400_000

interface Section {
  name: 'open' | 'incidents' | 'power' | 'changes' | 'backups'
  /** The newest of its lines, oldest first. */
  lines: string[]
  totalCount: number
}

export function recapCard(recap: Recap, context: RenderContext, options: CardOptions = {}): Message {
  const strings = texts[context.language]
  const { subject, cluster, sinceMs, gaps, silentGuests = [] } = recap

  const sections = listSections(recap, context, options.hasFile ? maxLinesInFile : maxLinesOnCard)
  const shown = shorten(sections, maxTextLength - (options.opening?.length ?? 0), context)
  const isShortened = shown.some(({ lines, totalCount }) => lines.length < totalCount)

  const paragraphs = shown.map((section) => writeSection(section, context))
  if (sections.length === 0) paragraphs.push(gaps.length === 0 ? strings.quiet : strings.nothingFound)
  else if (recap.openIncidents.length === 0) paragraphs.unshift(strings.nothingOpen)
  if (silentGuests.length > 0)
    paragraphs.unshift(interpolate(strings.silent, { guests: joinInSentence(silentGuests, context.language) }))
  if (options.opening !== undefined) paragraphs.unshift(options.opening)

  const fullRecapCommand = `${writeRecapLine(recap, writeSince(sinceMs))} all:true`
  const actions = listButtons(recap, sections, context)
  const notes = listNotes(recap, sections, context, options)
  if (isShortened && !options.hasFile) {
    notes.unshift(interpolate(strings.leftOut, { line: fullRecapCommand }))
    actions.push(commandButton(fullRecapCommand, strings.buttons.all))
  }

  const fields: Field[] = optionalField(strings.unknown, gaps.map((gap) => describeGap(gap, context)).join(' '))
  fields.push(...optionalField(strings.notListed, joinSentences(notes)).map(asDetail))

  let name = cluster
  if (subject.kind === 'guest') name = subject.name
  if (subject.kind === 'node') name = subject.node

  const title = interpolate(strings.title, {
    subject: name,
    since: timestampMarkup(sinceMs, context),
    verdict: sumUp(recap, context),
  })
  const card: Message = { title, state: chooseState(recap), text: paragraphs.join('\n\n'), fields, actions }
  if (options.hasFile) {
    const fullText = [title, ...sections.map((section) => writeSection(section, context))].join('\n\n')
    card.files = [{ name: 'recap.txt', text: `${timestampsAsText(fullText)}\n` }]
  }
  return card
}

/** `1 incident still open, 4 changes`. */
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

function chooseState(recap: Recap): State {
  const { failedBackups, gaps, silentGuests = [], spares = [] } = recap
  const openIncidents = recap.openIncidents.filter((incident) => !isOnlyAboutNodes(incident, spares))
  const lacksBackup = failedBackups.some(({ laterSuccess }) => typeof laterSuccess !== 'number')
  if (openIncidents.length > 0 || silentGuests.length > 0 || lacksBackup) return 'warning'
  return gaps.some((gap) => gap.kind !== 'nodes' || !gap.areSpares) ? 'stale' : 'info'
}

/** These have a section of their own, since the starts of many guests would push them off the card. */
const isAboutPower = ({ deed, order }: Change): boolean =>
  deed.kind === 'abort' || order?.path === 'cluster shutdown' || order?.path === 'cluster start'

/** Only the lines that can be shown are written, since formatting a time is slow. */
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

/** Drops the oldest line of the section with the most lines until all fit. Of two equal ones, the later section gives way. */
function shorten(sections: readonly Section[], maxLength: number, context: RenderContext): Section[] {
  const shown = sections.map((section) => ({ ...section, lines: section.lines.slice(-maxLinesOnCard) }))
  const measure = (): number => shown.map((section) => writeSection(section, context)).join('\n\n').length

  while (measure() > maxLength) {
    const longest = shown.reduce((a, b) => (b.lines.length >= a.lines.length ? b : a))
    longest.lines.shift()
  }
  return shown
}

function writeSection({ name, lines, totalCount }: Section, { language }: RenderContext): string {
  const strings = texts[language]
  const outputLines = [`${strings.headings[name]}:`, ...lines.map((line) => `• ${line}`)]
  if (lines.length < totalCount) outputLines.push(interpolate(strings.earlier, { count: totalCount - lines.length }))
  return outputLines.join('\n')
}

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

  // Somebody who looks for one change must not take its absence for proof.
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

  const mayLookFurther = sections.length === 0 && nowMs - sinceMs < weekMs
  if (mayLookFurther) actions.push(commandButton(writeRecapLine(recap, '7d'), buttons.week))
  return actions
}

/** A deleted guest is named by its name if it has one, because its VMID may be another guest's by now. */
function writeRecapLine({ subject }: Recap, since: string): string {
  const words = ['recap']
  if (subject.kind === 'node') words.push(subject.node)
  if (subject.kind === 'guest') {
    const isNamedAndDeleted = Number.isFinite(subject.untilMs) && !subject.name.includes(' ')
    words.push(isNamedAndDeleted ? subject.name : String(subject.vmid))
  }
  return [...words, `since:${since}`].join(' ')
}

/** `2026-12-24T22:00Z`, which means the same moment whenever and wherever it is typed. */
const writeSince = (sinceMs: number): string => `${new Date(sinceMs).toISOString().slice(0, 16)}Z`
