/**
 * The rules by which the simulator's HA manager selects a node, one at a time. ha-decisions.long.test.ts combines them.
 */
import { expect, test } from 'vitest'
import { readRules } from '../../../src/simulator/ha/rules.ts'
import { countGuests, type Preference, type Services, selectNode } from '../../../src/simulator/ha/selection.ts'
import type { ConfigKeys } from '../../../src/simulator/model/guests.ts'
import { emptyHa, type HaRule, type HaService } from '../../../src/simulator/model/ha.ts'

const NODES = ['pve1', 'pve2', 'pve3']

type Rule = Pick<HaRule, 'type' | 'keys'>

const nodeRule = (resources: string, keys: ConfigKeys): Rule => ({
  type: 'node-affinity',
  keys: { resources, ...keys },
})
const together = (resources: string): Rule => ({ type: 'resource-affinity', keys: { resources, affinity: 'positive' } })
const apart = (resources: string): Rule => ({ type: 'resource-affinity', keys: { resources, affinity: 'negative' } })
const on = (node: string, more: Partial<HaService> = {}): HaService => ({ node, state: 'started', uid: '', ...more })

function compile(rules: Rule[]) {
  const config = emptyHa()
  for (const node of NODES) config.manager.node_status[node] = 'online'
  for (const [order, rule] of rules.entries()) config.rules.set(`r${order}`, { ...rule, rule: `r${order}`, order })
  return readRules(config)
}

interface Situation {
  rules?: Rule[]
  others?: Services
  /** A node that is offline. */
  without?: string
  failback?: boolean
}

/** Selects the node for the service `a`. */
function select(service: HaService, preference: Preference, situation: Situation = {}) {
  const { rules = [], others, without, failback = true } = situation
  const services = { a: service, ...others }
  const online = NODES.filter((node) => node !== without)
  const placement = { services, rules: compile(rules), online, measureLoad: () => countGuests(services, new Map()) }
  return selectNode(placement, { sid: 'a', service, preference, failback })
}

test('a guest stays down if its partner has the only online node of the highest priority', () => {
  const rules = [nodeRule('a,b', { nodes: 'pve2,pve3' }), apart('a,b')]

  expect(select(on('pve3'), 'least-used', { rules, others: { b: on('pve2') }, without: 'pve3' })).toBeUndefined()
})

test('a failed start leads to no node of a lower priority', () => {
  const rules = [nodeRule('a', { nodes: 'pve1:3,pve2:2,pve3:1' })]

  expect(select(on('pve2', { failed_nodes: ['pve2'] }), 'try-next', { rules, without: 'pve1' })).toBeUndefined()
})

test('after a failed start the least used node that was not tried is next', () => {
  expect(select(on('pve1', { failed_nodes: ['pve1'] }), 'try-next', { others: { b: on('pve2') } })).toBe('pve3')
})

test('a guest may run beside a stopped guest that it must avoid', () => {
  const others = { b: on('pve1', { state: 'stopped' }) }

  expect(select(on('pve3'), 'least-used', { rules: [apart('a,b')], others, without: 'pve3' })).toBe('pve1')
})

test('a guest does not follow a stopped companion', () => {
  const others = { b: on('pve2', { state: 'stopped' }) }

  expect(select(on('pve1'), 'stay', { rules: [together('a,b')], others })).toBe('pve1')
})

test('a guest follows its companion only if it has failback', () => {
  const situation = { rules: [together('a,b')], others: { b: on('pve1', { state: 'migrate', target: 'pve2' }) } }

  expect(select(on('pve1'), 'stay', situation)).toBe('pve2')
  expect(select(on('pve1'), 'stay', { ...situation, failback: false })).toBe('pve1')
})

test('a guest returns to its node after maintenance only if it has failback', () => {
  const service = on('pve1', { maintenance_node: 'pve3' })

  expect(select(service, 'stay')).toBe('pve3')
  expect(select(service, 'stay', { failback: false })).toBe('pve1')
})

test('an avoided node is the last resort, unless the rule is strict', () => {
  const avoid = { affinity: 'negative', nodes: 'pve1,pve2' }
  const recover = (keys: ConfigKeys) =>
    select(on('pve3'), 'least-used', { rules: [nodeRule('a', keys)], without: 'pve3' })

  expect(recover(avoid)).toBe('pve1')
  expect(recover({ ...avoid, strict: 1 })).toBeUndefined()
})

test('a guest avoids what its companion avoids, but not the companions of that guest', () => {
  const rules = compile([together('a,b'), together('c,d'), apart('b,c')])

  expect(rules.apart('a')).toEqual(['c'])
  expect(rules.apart('b')).toEqual(['c', 'd'])
})

test('two guests cannot be apart if a chain of rules keeps them together', () => {
  const rules = compile([together('a,b'), together('b,c'), apart('a,c')])

  expect([rules.together('a'), rules.apart('a')]).toEqual([[], []])
})
