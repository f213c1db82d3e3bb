import { afterAll, describe, expect, test } from 'vitest'
import type { Language } from '../../src/core/language.ts'
import type { Incident } from '../../src/features/incidents/incidents.ts'
import { complete } from '../../src/syntax/complete.ts'
import { completeValue, type ValueSources } from '../../src/syntax/completion-values.ts'
import { CommandHarness, catalogue } from '../commands/fixtures/harness.ts'
import { until } from '../until.ts'

const harness = await CommandHarness.open()
await harness.machine(100, 'web1')
await harness.machine(101, 'db1')
await until(
  async () => (await harness.proxmox.resources()).guests.some(({ name }) => name === 'db1'),
  'the name of db1',
)
afterAll(() => harness.close())

const incidents = [
  { id: 'i-open', subject: 'node pve2', state: 'open' },
  { id: 'i-over', subject: 'quorum', state: 'resolved' },
] as Incident[]
const sources: ValueSources = {
  proxmox: harness.proxmox,
  cluster: 'main',
  ownNames: {
    drafts: harness.drafts,
    hosts: [...harness.hosts, { name: 'pve9', endpoint: 'https://pve9.example:8006' }],
  },
  listIncidents: async ({ live }) => incidents.filter(({ state }) => !live || state !== 'resolved'),
}

async function linesFor(line: string, language: Language = 'en'): Promise<string[]> {
  const offered = await complete(line, catalogue, {
    sourcesFor: async () => sources,
    language,
    may: async () => true,
    limit: 20,
  })
  return offered.map(({ value }) => value)
}

describe('completion of values', () => {
  test.each([
    ['cluster join pv', ['cluster join pve9 ']],
    ['ha group create web pve1:2,pv', ['ha group create web pve1:2,pve2 ', 'ha group create web pve1:2,pve3 ']],
    ['ha group create web pve1 guests:web1,', ['ha group create web pve1 guests:web1,db1 ']],
    ['drill run pve1 accept:we', ['drill run pve1 accept:web1 ']],
    ['incident ack i-', ['incident ack i-open ']],
    ['incident show i-', ['incident show i-open ', 'incident show i-over ']],
  ])('%s', async (line, expected) => expect(await linesFor(line)).toEqual(expected))

  test('Discord gets the whole list as the value of an option', async () => {
    const offered = await completeValue(catalogue.get('drill run')!, 'accept', '100,d', sources)
    expect(offered.map(({ value }) => value)).toEqual(['100,101'])
  })
})

describe('completion for a Spanish reader', () => {
  test('begins with Spanish commands', async () => {
    expect((await linesFor('/', 'es')).slice(0, 3)).toEqual(['/estado ', '/vm listar ', '/vm crear '])
  })

  test.each([
    ['ha grupo cr', ['ha grupo crear ']],
    ['vm crear web nu', ['vm crear web núcleos:']],
    ['nodo red pve1 vmbr1 tipo:pu', ['nodo red pve1 vmbr1 tipo:puente ']],
    ['vm crear web nodo:pve2', ['vm crear web nodo:pve2 ']],
  ])('%s', async (line, expected) => expect(await linesFor(line, 'es')).toEqual(expected))

  test('a key that was typed in Spanish is not offered again', async () => {
    expect(await linesFor('vm crear web memoria:2G mem', 'es')).toEqual([])
  })
})
