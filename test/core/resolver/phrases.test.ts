import { expect, test } from 'vitest'
import { loadCatalogue } from '../../../src/app/runtime.ts'
import { readLine } from '../../../src/core/orders/read-order.ts'
import { argumentFaults, assignArguments } from '../../../src/core/parsing/parse.ts'
import { interpret } from '../../../src/core/resolver/interpret.ts'
import { wordingsOf } from '../../../src/core/resolver/phrase-index.ts'
import { inventory } from './inventory.ts'

const catalogue = await loadCatalogue()

const samples: Record<string, string> = {
  guest: 'web',
  template: 'debian-12-template',
  node: 'pve2',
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
  name: 'wiki7',
  text: 'the fan is loud',
}

const withPhrases = catalogue.entries.filter(({ path, file, command }) => path === file && command.phrases)

test.each(withPhrases.map((entry) => [entry.path, entry] as const))('each phrase of %s leads to it', (_, entry) => {
  const misread = wordingsOf(entry).flatMap(({ text }) => {
    const typed = text.replace(/\{(\w+)\}/g, (_, place) => samples[place]!)
    const { verdict, readings } = interpret(typed, catalogue, inventory)
    const own = readings.find((reading) => reading.entry.file === entry.file)
    if (verdict !== 'sure' || !own) return `${typed}: ${verdict} ${readings.map(({ line }) => line)}`

    const faults = argumentFaults(assignArguments(readLine(own.line, catalogue).rest, entry.command), entry.command)
    return faults.filter(({ code }) => code !== 'missing-argument').map(({ message }) => `${typed}: ${message}`)
  })

  expect(misread).toEqual([])
})

test('no phrase of a change leads to any change once it is negated, hypothetical or asked about the past', () => {
  const frames = {
    en: ["don't {}", 'please do not {}', 'what if we {}', 'maybe {}', 'did anyone {}?', 'why did you {}'],
    es: ['no {}', 'nunca {}', 'qué pasa si {}', '¿quién fue a {}?'],
  }
  const orders = withPhrases
    .filter(({ command }) => command.risk !== 'reads')
    .flatMap(wordingsOf)
    .filter(({ text }) => !text.endsWith('?'))

  const offered = orders.flatMap(({ text, language }) =>
    frames[language].flatMap((frame) => {
      const typed = frame.replace('{}', text).replace(/\{(\w+)\}/g, (_, place) => samples[place]!)
      const changes = interpret(typed, catalogue, inventory).readings.filter(({ isChange }) => isChange)
      return changes.map(({ line }) => `${typed}: ${line}`)
    }),
  )

  expect(orders.length).toBeGreaterThan(500)
  expect(offered).toEqual([])
})
