/**
 * Helpers for testing the phrases that commands declare for the free-text resolver. A phrase is a sentence with
 * placeholders, such as `restart {guest}`. It must resolve to its own command, but not when it is negated or
 * hypothetical.
 */
import { interpret } from '../../../src/dialog/resolver/interpret.ts'
import { type Wording, wordingsOf } from '../../../src/dialog/resolver/phrase-index.ts'
import { readLine } from '../../../src/orders/read-order.ts'
import { argumentFaults, assignArguments } from '../../../src/syntax/parse.ts'
import { catalogue } from '../../commands/fixtures/harness.ts'
import { inventory } from './inventory.ts'

/** A sample value for each placeholder. */
const samples: Record<string, string> = {
  guest: 'web',
  template: 'debian-12-template',
  node: 'pve2',
  host: 'zeta4',
  group: 'frontline',
  storage: 'nas1',
  iso: 'debian-12.iso',
  url: 'https://example.org/alpine.iso',
  address: '192.0.2.4',
  system: 'ubuntu',
  size: '50G',
  disk: '50G',
  memory: '8G',
  cores: '4 cores',
  number: '2',
  duration: '2 hours',
  time: '03:00',
  device: 'scsi0',
  osd: 'osd.1',
  job: 'j-4f2a9c',
  incident: 'i-4f2a9c',
  person: '@zoe',
  colleague: '@zoe',
  grantee: 'zoe@pve',
  scope: 'web',
  right: 'restart',
  name: 'wiki7',
  text: 'the fan is loud',
}

export const fillPlaces = (text: string) => text.replace(/\{(\w+)\}/g, (_, place) => samples[place]!)

export const withPhrases = catalogue.entries.filter(({ path, file, command }) => path === file && command.phrases)

/** The phrases that ask for a change, as opposed to questions and read-only commands. */
export const orders = withPhrases
  .filter(({ command }) => command.risk !== 'reads')
  .flatMap(wordingsOf)
  .filter(({ text }) => !text.endsWith('?'))

/** The first such phrase for each command and language. */
export const firstOrders = orders.filter((order, index) => {
  const previous = orders[index - 1]
  return previous?.entry !== order.entry || previous.language !== order.language
})

/** Sentences that mention a change (`{}`) without asking for it. */
const frames = {
  en: ["don't {}", 'please do not {}', 'what if we {}', 'maybe {}', 'did anyone {}?', 'why did you {}'],
  es: ['no {}', 'nunca {}', 'qué pasa si {}', '¿quién fue a {}?'],
}

/** Puts the phrase into each of the `frames`, and lists any changes that the resolver wrongly offers. */
export function findChangesOfferedFor({ text, language }: (typeof orders)[number]): string[] {
  return frames[language].flatMap((frame) => {
    const typed = fillPlaces(frame.replace('{}', text))
    const changes = interpret(typed, catalogue, inventory).candidates.filter(({ isChange }) => isChange)
    return changes.map(({ line }) => `${typed}: ${line}`)
  })
}

/** Lists the problems with resolving a phrase. Empty if it leads to its own command, with valid arguments. */
export function listMisreadings({ text, entry }: Wording): string[] {
  const typed = fillPlaces(text)
  const { verdict, candidates } = interpret(typed, catalogue, inventory)
  const match = candidates.find((candidate) => candidate.entry.file === entry.file)
  if (verdict !== 'sure' || !match) return [`${typed}: ${verdict} ${candidates.map(({ line }) => line)}`]

  const faults = argumentFaults(assignArguments(readLine(match.line, catalogue).rest, entry.command), entry.command)
  return faults.filter(({ code }) => code !== 'missing-argument').map(({ message }) => `${typed}: ${message}`)
}
