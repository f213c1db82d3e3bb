import { expect, test } from 'vitest'
import { Cancelled, LostJob } from '../../../src/core/errors.ts'
import { findHiddenLists } from '../../../src/core/evidence/hidden-lists.ts'
import { judgeLiveness, type LivenessFacts } from '../../../src/core/evidence/node-liveness.ts'
import { conclude, known, observe, unobserved } from '../../../src/core/observed.ts'
import { PveError } from '../../../src/proxmox/errors/errors.ts'

test.each([
  [403, 'Permission check failed (/vms/100, VM.Audit)', unobserved('privilege', 'VM.Audit (/vms/100)')],
  [500, 'got `timeout`\n', unobserved('error', 'got timeout')],
  [595, 'No route to host', unobserved('no-answer')],
])('a read that fails with %i is unknown, with its reason', async (status, text, reading) => {
  const error = new PveError({ method: 'GET', path: '/' }, { endpoint: '', status, reason: text, text, fields: {} })
  expect(await observe(Promise.reject(error))).toEqual(reading)
})

test.each([new Cancelled(), new LostJob(), new TypeError()])('%s is not taken for a failed read', async (error) => {
  await expect(observe(Promise.reject(error))).rejects.toBe(error)
})

test('nothing is clear while one search is unknown', () => {
  expect(conclude(known([]), known([])).verdict).toBe('clear')
  expect(conclude(known([]), unobserved('offline')).verdict).toBe('unknown')
  expect(conclude(known(['halted']), unobserved('offline'))).toEqual({ verdict: 'problems', problems: ['halted'] })
})

test('a role on one guest can hide it from a token that sees the others', () => {
  const all = { '/vms': { 'VM.Audit': true }, '/storage': { 'Datastore.Audit': true } }
  expect(findHiddenLists(all)).toEqual([])
  expect(findHiddenLists({ ...all, '/vms/100': { 'VM.Console': true } })).toMatchObject([{ list: 'guests' }])
})

test.each<[LivenessFacts, string]>([
  [{ online: false, power: 'off', api: 'silent' }, 'powered-off'],
  [{ online: true, power: 'off', api: 'answers' }, 'up'],
  [{ online: true, power: 'off', api: 'refuses' }, 'no-api'],
  [{ online: false, status: 'online', api: 'answers' }, 'not-in-cluster'],
  [{ online: true, status: 'offline', api: 'silent' }, 'no-api'],
  [{ status: 'offline', power: 'on' }, 'not-in-cluster'],
  [{ status: 'unknown', api: 'silent' }, 'unknown'],
  [{ status: 'online' }, 'up'],
])('a node with the facts %j is %s', (facts, liveness) => {
  expect(judgeLiveness(facts)).toBe(liveness)
})
