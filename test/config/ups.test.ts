import { expect, test } from 'vitest'
import { clusterWith, faultsOf, load } from './files.ts'

const loadUps = (ups: string) => load(clusterWith(`ups: ${ups}`)).clusters[0]?.ups

test('a UPS needs only its address, and shuts nothing down unless the file says so', () => {
  expect(loadUps('{ address: nas.lan }')).toEqual({ address: { host: 'nas.lan', port: 3493 }, name: 'ups' })
  expect(loadUps('{ address: "[fd00::9]:3500" }')?.address).toEqual({ host: 'fd00::9', port: 3500 })
})

test('the rule needs only the runtime at which it begins', () => {
  expect(loadUps('{ address: nas.lan, shutdown: { runtimeLeft: 10m } }')?.shutdown).toEqual({
    runtimeLeftMs: 600_000,
    countdownMs: 60_000,
    forceAfterMs: 120_000,
    stableForMs: 300_000,
  })
})

test.each([
  ['ups: { address: ups@nas.lan }', 'ups.address', 'must be the address of a NUT server'],
  ['ups: { address: "nas.lan:0" }', 'ups.address', 'must be the address of a NUT server'],
  ['ups: { address: nas.lan, name: "ups\\nFSD ups" }', 'ups.name', 'must be a name of letters'],
  ['ups: { address: nas.lan, shutdown: { countdown: 30s } }', 'ups.shutdown.runtimeLeft', 'is missing'],
  ['ups: { address: nas.lan, shutdown: { runtimeLeft: 600 } }', 'ups.shutdown.runtimeLeft', 'must be a duration'],
  ['ups: { address: nas.lan, shutdown: { runtimeLeft: 3m } }', 'ups.shutdown.runtimeLeft', 'take 180s together'],
  ['ups: { address: a, shutdown: { runtimeLeft: 5m, countdown: 4m } }', 'ups.shutdown.runtimeLeft', 'take 360s'],
  ['runsQuorumOn: { guest: 100, node: pve1 }', 'runsQuorumOn', 'needs either guest or node'],
  ['runsQuorumOn: { guest: web1 }', 'runsQuorumOn.guest', 'must be a whole number'],
])('%s is refused', (line, path, says) => {
  expect(faultsOf(clusterWith(line))).toMatchObject([
    { path: `clusters[0].${path}`, says: expect.stringContaining(says) },
  ])
})

test('the lab does not read the UPS of a real cluster', () => {
  expect(load(clusterWith('ups: { address: nas.lan }'), 'lab').clusters).toEqual([])
})
