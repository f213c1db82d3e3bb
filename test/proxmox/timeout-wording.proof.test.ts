/**
 * Lets each read of the everyday commands time out in turn, and reads what the card then says that it did not say
 * before.
 */
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { type Call, PveError, Unreachable } from '../../src/proxmox/errors/errors.ts'
import { Engine } from '../../src/proxmox/http/engine.ts'
import { CommandHarness } from '../commands/fixtures/harness.ts'

const endpoint = 'https://pve1:8006'
const reason = 'Connection timed out'
const timeouts = {
  client: (call: Call): Error => new Unreachable(call, 'main', [{ endpoint, cause: undefined, timedOut: true }]),
  pveproxy: (call: Call): Error => new PveError(call, { endpoint, status: 596, reason, text: reason, fields: {} }),
}

const blame =
  /Audit|privilege|token (?:lacks|needs|may)|offline|port 8006|its power|cannot reach|may be off|agent (?:does not|is not|answers)|not ready|move nothing|local storage|no such|there is no|\bhas no\b|\bnone\b|\bnever\b|not understand/i

let harness: CommandHarness
let late: { template: string; fail(call: Call): Error } | undefined
const replies = new Map<string, Promise<unknown>>()
const templates = new Set<string>()

beforeAll(async () => {
  harness = await CommandHarness.open({ scenario: 'pair', speed: 0 })
  await harness.sim.cluster.clock.advance(60)

  const open = Engine.prototype.with
  vi.spyOn(Engine.prototype, 'with').mockImplementation(function (this: Engine, options) {
    return {
      doRequest: async (method, path, template, params) => {
        templates.add(template)
        if (template === late?.template) throw late.fail({ method: 'GET', path: path.replace('/api2/json', '') })

        // The cluster stands still, so each read is sent only once.
        const key = JSON.stringify([this.identity, path, params, options])
        if (!replies.has(key)) replies.set(key, open.call(this, options).doRequest(method, path, template, params))
        return replies.get(key)
      },
    }
  })
})
afterAll(() => {
  vi.restoreAllMocks()
  return harness.close()
})

function listSentences(value: unknown): string[] {
  if (typeof value === 'string') return value.split(/\n|(?<=\.) /)
  if (typeof value !== 'object' || value === null) return []
  if ('name' in value && 'value' in value) return listSentences(value.value).map((text) => `${value.name}: ${text}`)
  return Object.values(value).flatMap(listSentences)
}

async function readCard(line: string): Promise<string[]> {
  const { title, text, fields, table, error } = await harness.say(line, 'admin')
  return listSentences([title, text, fields, table, error?.says, error?.hint])
}

test.each([
  'status',
  'down',
  'ha status',
  'vm show web',
  'why web',
  'why pve2',
  'node status pve2',
  'impact pve1',
  'drill run pve1 --explain',
  'node shutdown pve1 --explain',
  'node drain pve1 --explain',
  'vm migrate web pve2 --explain',
  'ha add chatops --explain',
  'please give web 3gb of ram',
  'backup list web',
  'task list',
  'capacity',
  'health',
  'doctor',
])('no time-out of "%s" is blamed on something else', async (line) => {
  late = undefined
  templates.clear()
  const usual = await readCard(line)
  expect(templates.size).toBeGreaterThan(0)

  const blamed: string[] = []
  for (const template of [...templates]) {
    // Without its permissions, `doctor` lists what each command needs, as unknown.
    if (line === 'doctor' && template.endsWith('/permissions')) continue

    const isForwarded = /\/nodes\/.*\/(?:status|config|network)$/.test(template)
    for (const fail of isForwarded ? [timeouts.client, timeouts.pveproxy] : [timeouts.client]) {
      late = { template, fail }
      const added = (await readCard(line)).filter((sentence) => !usual.includes(sentence))
      blamed.push(...added.filter((sentence) => blame.test(sentence)).map((sentence) => `${template}: ${sentence}`))
    }
  }
  expect(blamed).toEqual([])
  expect(harness.reported).toEqual([])
})
