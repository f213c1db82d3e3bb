/**
 * Converts `vm set notes:TEXT` into a guest's `description`, which Proxmox shows as its Notes.
 *
 * Quorum keeps two kinds of line of its own there: the job that created the guest, and its expiry date. Replacing the
 * notes keeps both, and users can't write them. The old notes may hold passwords, so they reach neither a card nor a
 * job: only their number of lines does.
 */
import { createErrorFactory } from '../../../core/errors.ts'
import { defineTexts, interpolate, type Language } from '../../../core/language.ts'
import { redactedPlaceholder } from '../../../core/redact.ts'
import { standInPattern } from '../../../core/values/hidden-urls.ts'

export const notesErrors = defineTexts({
  en: {
    'secret-in-notes': {
      says: 'Quorum has removed a password, a token or part of a link from these notes, so it did not save them.',
      hint: "Leave that part out, or write the notes in Proxmox, on the guest's Summary page.",
    },
    'reserved-in-notes': {
      says: 'Notes cannot contain "Quorum job" or "Quorum expiry:", because Quorum marks guests with those words.',
      hint: 'Use other words. For an expiry date, see `help vm keep`.',
    },
  },
  es: {
    'secret-in-notes': {
      says: 'Quorum quitó de estas notas una contraseña, un token o parte de un enlace, así que no las guardó.',
      hint: 'Omite esa parte, o escribe las notas en Proxmox, en la página Resumen del guest.',
    },
    'reserved-in-notes': {
      says: 'Las notas no pueden contener «Quorum job» ni «Quorum expiry:», porque Quorum marca así los guests.',
      hint: 'Usa otras palabras. Para una fecha de vencimiento, mira `help vm keep`.',
    },
  },
})
const notesError = createErrorFactory(notesErrors.en)

const texts = defineTexts({
  en: { oneLine: '1 line', lines: '{count} lines' },
  es: { oneLine: '1 línea', lines: '{count} líneas' },
})

/** Matches the lines that `jobMarker` and `withExpiry` write. */
const ownLinePattern = /^Quorum (?:job|expiry:) \S+$/

const splitLines = (text = ''): string[] => text.split(/\r\n?|\n/)

/** @throws UserError if the notes have lost a secret on their way in, or could be taken for Quorum's own lines */
export function checkNotes(typed: string): void {
  // Split before each URL, because the pattern only matches a stand-in at the start of a text.
  const hasStandIn = typed.split(/\b(?=[a-z]+:\/\/)/i).some((part) => standInPattern.test(part))
  if (hasStandIn || typed.includes(redactedPlaceholder)) throw notesError('secret-in-notes')
  if (/Quorum (?:job|expiry:) /.test(typed)) throw notesError('reserved-in-notes')
}

/** Returns the typed notes, or none for `none`, followed by Quorum's own lines. `undefined` means no description. */
export function replaceNotes(description: string | undefined, typed: string): string | undefined {
  const newLines = typed === 'none' ? [] : splitLines(typed)
  const ownLines = splitLines(description).filter((line) => ownLinePattern.test(line))
  return [...newLines, ...ownLines].join('\n') || undefined
}

/** Counts the lines that users have written, apart from empty ones. */
export const countNoteLines = (description: string | undefined): number =>
  splitLines(description).filter((line) => line.trim() !== '' && !ownLinePattern.test(line)).length

/** Returns the length of the notes, such as `2 lines`, or `undefined` if there are none. */
export function describeNotes(description: string | undefined, language: Language): string | undefined {
  const count = countNoteLines(description)
  if (count === 0) return undefined
  return count === 1 ? texts[language].oneLine : interpolate(texts[language].lines, { count })
}
