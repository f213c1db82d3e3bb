import { describe, expect, test } from 'vitest'
import type { UpsStatus } from '../../../../src/features/power/power.ts'
import { findGraceSeconds, hasTimeForOrder } from '../../../../src/features/power/shutdown/battery.ts'
import { type NodePlace, orderNodes } from '../../../../src/features/power/shutdown/node-order.ts'
import { isStillOwed } from '../../../../src/features/power/shutdown/remember.ts'
import { chooseFirstNodes, judgeWatchdogs } from '../../../../src/features/power/shutdown/watchdogs.ts'
import type { ShutdownRecord } from '../../../../src/features/power/shutdown-record.ts'
import type { HaEntry } from '../../../../src/proxmox/port.ts'

const node = (name: string, place: Partial<NodePlace> = {}): NodePlace => ({
  name,
  isCephMonitor: false,
  isDirect: true,
  runsQuorum: false,
  ...place,
})

describe('the order of the nodes', () => {
  test('without Ceph all go in one wave, also the host of Quorum', () => {
    expect(orderNodes([node('a', { runsQuorum: true }), node('b'), node('c')]).waves).toEqual([['a', 'b', 'c']])
  })

  test('monitors go after the others, together with the host of Quorum', () => {
    const nodes = [node('a', { isCephMonitor: true }), node('b', { runsQuorum: true }), node('c')]
    expect(orderNodes(nodes).waves).toEqual([['c'], ['a', 'b']])
  })

  test('the only endpoint goes last, also if it has no monitor', () => {
    const nodes = [node('a'), node('b', { isDirect: false, isCephMonitor: true }), node('c', { isDirect: false })]
    expect(orderNodes(nodes)).toEqual({ waves: [['c'], ['b'], ['a']], gateway: 'a', indirectNodes: ['b', 'c'] })
  })

  test('a host of Quorum without an address goes right before the node that passes its command on', () => {
    const nodes = [node('a', { isDirect: false, runsQuorum: true }), node('b'), node('c', { isDirect: false })]
    expect(orderNodes(nodes).waves).toEqual([['c'], ['a'], ['b']])
  })
})

describe('the battery', () => {
  const battery = (status: Partial<UpsStatus>): UpsStatus => ({ source: 'battery', isBatteryLow: false, ...status })

  test('the start order is kept while two forced groups and the nodes fit into the runtime', () => {
    expect(hasTimeForOrder(battery({ runtimeSeconds: 301 }), 120)).toBe(true)
    expect(hasTimeForOrder(battery({ runtimeSeconds: 300 }), 120)).toBe(false)
  })

  test('without a runtime only a low battery ends the order', () => {
    expect(hasTimeForOrder(battery({}), 120)).toBe(true)
    expect(hasTimeForOrder(battery({ isBatteryLow: true }), 120)).toBe(false)
  })

  test('a guest gets the stated time, except in the last minute', () => {
    expect(findGraceSeconds(battery({ runtimeSeconds: 61 }), 120)).toBe(120)
    expect(findGraceSeconds(battery({ runtimeSeconds: 60 }), 120)).toBe(20)
  })
})

test('the guests of a record are owed no start once people run the cluster again, except after a recent power cut', () => {
  const isOwed = (record: Partial<ShutdownRecord>) =>
    isStillOwed({ phase: 'down', orderedBy: 'person', beganAtMs: Date.now(), ...record } as ShutdownRecord)

  expect(isOwed({})).toBe(true)
  expect(isOwed({ phase: 'started' })).toBe(false)
  expect(isOwed({ backByHandAtMs: 1 })).toBe(false)
  expect(isOwed({ backByHandAtMs: 1, orderedBy: 'ups' })).toBe(true)
  expect(isOwed({ backByHandAtMs: 1, orderedBy: 'ups', beganAtMs: 0 })).toBe(false)
})

describe('the nodes that need quorum until they are off', () => {
  const names = ['a', 'b', 'c']
  const entry = (fields: Partial<HaEntry>) => ({ node: 'a', ...fields }) as HaEntry
  const services = (count: number, crmState: string) =>
    Array.from({ length: count }, () => entry({ type: 'service', crmState }))
  const lrm = (word: string) => entry({ type: 'lrm', status: `a (${word}, Mon Dec 28 07:00:00 2026)` })
  const disarmed = entry({ type: 'fencing', armedState: 'disarmed' })

  test.each([
    { has: 'a service that is still stopping', entries: services(1, 'request_stop'), exposed: ['a'] },
    { has: 'a service in an unfamiliar state', entries: services(1, 'new'), exposed: ['a'] },
    { has: 'only stopped services', entries: [lrm('active'), ...services(70, 'stopped')], exposed: [] },
    { has: 'a watchdog and a guest left', entries: [lrm('active')], slowNodes: ['a'], exposed: ['a'] },
    { has: 'no watchdog and a guest left', entries: [lrm('idle')], slowNodes: ['a'], exposed: [] },
    { has: '32 disarmed services', entries: [disarmed, ...services(32, 'started')], exposed: [] },
    { has: '33 disarmed services', entries: [disarmed, ...services(33, 'started')], exposed: ['a'] },
    { has: '9 of them and one worker', entries: [disarmed, ...services(9, 'started')], maxWorkers: 1, exposed: ['a'] },
  ])('a node with $has', ({ entries, slowNodes = [], maxWorkers, exposed }) => {
    expect(judgeWatchdogs(names, { entries, slowNodes, maxWorkers }).exposedNodes).toEqual(exposed)
  })

  test.each([
    { exposed: ['a', 'b'], first: ['a', 'b'] },
    { exposed: ['a', 'b', 'c'], first: ['a'] },
    { exposed: ['a', 'b'], needed: ['a'], first: ['b'] },
    { exposed: ['a'], offline: 'c', first: ['a'] },
    { exposed: ['a', 'b'], offline: 'c', first: [] },
  ])('of $exposed, $first go first without taking quorum from another', ({ exposed, needed = [], offline, first }) => {
    const members = names.map((name) => ({ name, online: name !== offline }))
    expect(chooseFirstNodes(exposed, needed, { quorate: true, members, votes: [] })).toEqual(first)
  })
})
