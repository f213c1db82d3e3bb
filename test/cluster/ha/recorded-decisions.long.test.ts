/** Replays the decisions of Proxmox's own HA manager against Quorum's prediction. */
import { describe, expect, test } from 'vitest'
import { readHaRecords } from '../../proxmox/ha-records.ts'
import { findDisagreements, findFalseClaims, modelRecord, predictRecord } from './replay-record.ts'

const records = readHaRecords()
const topics = [...new Set(records.map(({ event, kind }) => event ?? kind))]

describe('the prediction agrees with the HA manager', () => {
  test.each(topics)('%s', (topic) => {
    const ofTopic = records.filter(({ event, kind }) => (event ?? kind) === topic)
    expect(ofTopic.flatMap(findDisagreements)).toEqual([])
  })
})

const losses = records.filter(({ fails }) => fails !== undefined)

test('with an unknown scheduler, every claim is still true', () => {
  expect(losses.flatMap((record) => findFalseClaims(record, { scheduler: 'unknown' }))).toEqual([])
})

test('with an unknown version of HA, every claim is still true', () => {
  expect(losses.flatMap((record) => findFalseClaims(record, { otherGuestLoad: 'unknown' }))).toEqual([])
})

test('both nodes are named if the target depends on a version that is unknown', () => {
  const record = records.find(({ id }) => id === 'other-guests-56')!
  const predictions = predictRecord(record, { ...modelRecord(record), otherGuestLoad: 'unknown' })
  expect(predictions.find(({ sid }) => sid === 'vm:100')).toMatchObject({
    outcome: 'moves',
    code: 'recovered-by-version',
    possibleTargets: ['pve2', 'pve3'],
  })
})
