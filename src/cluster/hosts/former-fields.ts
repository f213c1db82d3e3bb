/**
 * Builds message fields that Quorum's first release returned, in their original wording, so that scripts that parse our
 * output keep working.
 *
 * All these fields are hidden in the chat, where users see the same information in the title or text.
 */
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import { type Field, forPrograms } from '../../core/message.ts'
import { formatDuration } from '../../core/time.ts'
import type { Quorum } from './quorum.ts'

const texts = defineTexts({
  en: {
    votes: 'Votes',
    votesNow: '{present} of {expected} here; {needed} are a majority',
    votesThen: '{before} → {present} of {expected}; {needed} are needed',
    margin: 'Margin',
    noMargin: 'none: one more loss = read-only',
    someMargin: 'nodes that may still go: {margin}; one more after that = read-only',
    lostMargin: 'gone: read-only; votes that must come back: {missing}',
    down: 'Expected to be down',
    downFor: '{from} to {to}, and its boot',
    now: 'Now',
    nowAt: '{state} on {node}',
    type: 'Type',
    qemu: 'machine',
    lxc: 'container',
  },
  es: {
    votes: 'Votos',
    votesNow: '{present} de {expected} presentes; {needed} son mayoría',
    votesThen: '{before} → {present} de {expected}; hacen falta {needed}',
    margin: 'Margen',
    noMargin: 'ninguno: una pérdida más = solo lectura',
    someMargin: 'nodos que todavía se pueden perder: {margin}; con uno más después de eso = solo lectura',
    lostMargin: 'se acabó: solo lectura; votos que tienen que volver: {missing}',
    down: 'Caída esperada',
    downFor: 'de {from} a {to}, más su arranque',
    now: 'Ahora',
    nowAt: '{state} en {node}',
    type: 'Tipo',
    qemu: 'máquina',
    lxc: 'contenedor',
  },
})

/** Creates a field that only API clients receive. */
const toField = (name: string, value: string): Field => forPrograms<Field>({ name, value })

/** Returns the "Votes" and "Margin" fields, omitting those whose values are unknown. */
export function listFormerQuorumFields(quorum: Quorum, language: Language): Field[] {
  const { present, expected, needed, margin } = quorum
  const strings = texts[language]
  if (quorum.unread) return []

  const votes = toField(strings.votes, interpolate(strings.votesNow, { present, expected, needed }))
  if (margin === undefined) return [votes]
  if (!quorum.quorate)
    return [votes, toField(strings.margin, interpolate(strings.lostMargin, { missing: needed - present }))]
  return [votes, toField(strings.margin, margin === 0 ? strings.noMargin : interpolate(strings.someMargin, { margin }))]
}

/** Returns the "Votes" field for a predicted node loss, such as `3 → 2 of 3; 2 are needed`, if the votes are known. */
export function listFormerVoteChange(
  { before, after }: { before: Quorum; after: Quorum },
  language: Language,
): Field[] {
  const { votes, votesThen } = texts[language]
  const { present, expected, needed } = after
  return before.unread
    ? []
    : [toField(votes, interpolate(votesThen, { before: before.present, present, expected, needed }))]
}

export function describeFormerDowntime(seconds: { from: number; to: number }, language: Language): Field {
  const { down, downFor } = texts[language]
  return toField(down, interpolate(downFor, { from: formatDuration(seconds.from), to: formatDuration(seconds.to) }))
}

export const describeFormerState = (values: { state: string; node: string }, language: Language): Field =>
  toField(texts[language].now, interpolate(texts[language].nowAt, values))

export const describeFormerType = (kind: 'qemu' | 'lxc', language: Language): Field =>
  toField(texts[language].type, texts[language][kind])
