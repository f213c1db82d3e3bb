/** Every endpoint of the simulator checks parameters, privileges and logins as the schema requires. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { allRoutes } from '../../src/simulator/api.ts'
import type { EndpointFacts, ParamFacts } from '../../src/simulator/schema/facts.ts'
import { loadSchema } from '../../src/simulator/schema/load.ts'
import type { RunningSim } from '../../src/simulator/sim.ts'
import { examplePath } from './calls.ts'
import { type Answer, Player } from './replay.ts'
import { startTestSim } from './test-sim.ts'

const schema = loadSchema('9.2')

interface Endpoint {
  key: string
  method: string
  path: string
  facts: EndpointFacts
  /** Parameters that are not in the path. */
  params: [name: string, facts: ParamFacts][]
}

const endpoints: Endpoint[] = Object.keys(allRoutes()).map((key) => {
  const [method = '', template = ''] = key.split(' ')
  const facts = schema.endpoints[template]?.[method]
  if (!facts) throw new Error(`no schema for ${key}`)
  const inPath = new Set([...template.matchAll(/\{(\w+)\}/g)].map(([, name]) => name ?? ''))
  const params = Object.entries(facts.params).filter(([name]) => !inPath.has(name))
  return { key, method, path: examplePath(template), facts, params }
})

let sim: RunningSim
let player: Player

beforeAll(async () => {
  sim = await startTestSim({ port: 0, seed: 3, speed: 1000 })
  const user = sim.cluster.nodes[0]!.config.access.users.get('quorum@pve')
  user?.tokens.set('none', {
    tokenid: 'none',
    secret: 'b3e7d5b4-0000-4000-8000-000000000000',
    privsep: true,
    expire: 0,
  })
  player = new Player(sim)
})
afterAll(async () => {
  player.close()
  await sim.close()
})

const call = ({ method, path }: Endpoint, auth: string, params: Record<string, string> = {}) =>
  player.call('pve1', { auth, method, path, params })

const errorsOf = ({ body }: Answer) => (body as { errors?: Record<string, string> } | null)?.errors ?? {}
const ROOT = 'ticket+csrf'

describe.each(endpoints)('$key', (endpoint) => {
  const { facts, params } = endpoint

  if (!facts.additionalProperties) {
    test('an unknown parameter is refused', async () => {
      const answer = await call(endpoint, ROOT, { 'no-such-thing': '1' })
      expect(answer).toMatchObject({ status: 400, reason: 'Parameter verification failed.' })
      const text = 'property is not defined in schema and the schema does not allow additional properties'
      expect(errorsOf(answer)).toMatchObject({ 'no-such-thing': text })
    })
  }

  const required = params.filter(([, { optional, typeProperty }]) => !optional && typeProperty === undefined)
  if (required.length > 0) {
    test('a missing parameter is refused', async () => {
      const answer = await call(endpoint, ROOT)
      expect(answer.status).toBe(400)
      const missing = required.map(([name]) => [name, 'property is missing and it is not optional'])
      expect(errorsOf(answer)).toMatchObject(Object.fromEntries(missing))
    })
  }

  const typed = params.filter(([name, { type, enum: values }]) => {
    const plain = !name.includes('[n]')
    return plain && (Array.isArray(values) || type === 'integer' || type === 'number' || type === 'boolean')
  })
  if (typed.length > 0) {
    test('a parameter of the wrong type is refused', async () => {
      const answer = await call(endpoint, ROOT, Object.fromEntries(typed.map(([name]) => [name, 'bogus'])))
      expect(answer.status).toBe(400)
      for (const [name, { type, enum: values, typeProperty, requires, format }] of typed) {
        const said = errorsOf(answer)[name]
        // These depend on other parameters or have checks of their own before.
        if (typeProperty !== undefined || requires !== undefined || (values && format)) continue
        if (values && type === 'string') {
          expect(said, name).toBe(`value 'bogus' does not have a value in the enumeration '${values.join(', ')}'`)
        } else expect(said, name).toBe(`type check ('${type}') failed - got 'bogus'`)
      }
    })
  }

  if (facts.permissions?.user !== 'world') {
    test('nobody gets in without a login', async () => {
      const answer = await call(endpoint, 'none')
      expect(answer).toMatchObject({ status: 401, reason: 'No ticket', text: '' })
    })
  }

  const { user, check } = facts.permissions ?? {}
  const needsRights = user === undefined && (!check || check[0] === 'perm')
  if (needsRights) {
    test('a token without rights is refused', async () => {
      const answer = await call(endpoint, 'token quorum@pve!none', { poolid: 'p1', path: '/vms/100' })
      expect(answer.status).toBe(403)
      expect(answer.reason).toMatch(/^Permission check failed/)
    })
  }
})
