import { describe, expect, test } from 'vitest'
import { Access, type Grant } from '../../src/core/roles.ts'
import { type Addressing, chooseCluster, requireOpenChannel } from '../../src/orders/choose-cluster.ts'

const channelsByCluster: Record<string, string[]> = { main: ['slack:CMAIN', 'discord:1'], east: ['slack:CEAST'] }
const allChannels = Object.values(channelsByCluster).flat()
const people = [{ name: 'ana', ids: ['slack:UANA', 'discord:42', 'web:ana'] }]
const membership = { groupsOf: async () => ({ ids: ['slack:*'], isComplete: true }) }

const accessWith = (...grants: Grant[]): Access =>
  new Access(grants, people, membership, {
    channelsOf: (cluster) => (cluster ? channelsByCluster[cluster]! : allChannels),
  })

const inMain = { role: 'operator', who: ['ana'], channels: ['slack:CMAIN'] } as const

describe('the role in a direct message', () => {
  test.each([
    ['slack:UANA', 'slack:D1'],
    ['slack:UANA', 'slack:UANA'],
    ['discord:42', 'discord:42'],
  ])("of %s in %s is that in the cluster's channels, and in no other cluster's", async (identity, channel) => {
    expect(await accessWith(inMain).roleOf(identity, { cluster: 'main', channel })).toBe('operator')
    expect(await accessWith(inMain).roleOf(identity, { cluster: 'east', channel })).toBeUndefined()
  })

  test.each([
    ['slack:UANA', 'slack:COTHER'],
    ['discord:42', 'discord:7'],
    ['web:ana', 'web:ana'],
  ])('is not given to %s in the channel %s', async (identity, channel) => {
    expect(await accessWith(inMain).roleOf(identity, { cluster: 'main', channel })).toBeUndefined()
  })

  test('keeps its limits to clusters and pools, and never covers the whole installation', async () => {
    const place = { cluster: 'main', channel: 'slack:D1' }
    const inPool = accessWith({ ...inMain, pools: ['web'] })
    expect(await inPool.roleOf('slack:UANA', place)).toBeUndefined()
    expect(await inPool.roleOf('slack:UANA', { ...place, pools: ['db'] })).toBeUndefined()
    expect(await inPool.roleOf('slack:UANA', { ...place, pools: ['web'] })).toBe('operator')
    expect(await inPool.poolsOf('slack:UANA', place, 'operator')).toEqual(['web'])
    expect(await accessWith({ ...inMain, clusters: ['east'] }).roleOf('slack:UANA', place)).toBeUndefined()
    expect(await accessWith(inMain).roleOf('slack:UANA', { ...place, everything: true })).toBeUndefined()
  })

  test('that everybody has stays in the listed channels, which may be private', async () => {
    const access = new Access([{ role: 'operator', who: ['slack:*'] }], people, membership, { hasListedChannels: true })
    expect(await access.roleOf('slack:UEVA', { cluster: 'main', channel: 'slack:CMAIN' })).toBe('operator')
    expect(await access.roleOf('slack:UEVA', { cluster: 'main', channel: 'slack:D2' })).toBeUndefined()
    expect(await access.roleOf('slack:UANA', { cluster: 'main', channel: 'slack:D1' })).toBe('operator')
  })

  test('that everybody in a channel has does not go to the whole workspace', async () => {
    const access = accessWith({ ...inMain, who: ['slack:*'] })
    expect(await access.roleOf('slack:UEVA', { cluster: 'main', channel: 'slack:CMAIN' })).toBe('operator')
    expect(await access.roleOf('slack:UEVA', { cluster: 'main', channel: 'slack:D2' })).toBeUndefined()
    expect(await access.roleOf('slack:UANA', { cluster: 'main', channel: 'slack:D1' })).toBe('operator')
  })
})

describe('the cluster of a direct message', () => {
  const ana = { identity: 'slack:UANA', target: 'slack:D1' }
  const everywhere = { role: 'viewer', who: ['ana'] } as const
  const servicesWith = (grant: Grant, alerting: string[] = []): Addressing => ({
    access: accessWith(grant),
    clusterNames: ['main', 'east'],
    channels: { clusterOf: () => undefined, taken: () => allChannels },
    alerts: {
      incidentOfThread: async () => undefined,
      clusterOfThread: async () => undefined,
      clustersAlerting: async () => alerting,
      subjectsAbove: async () => [],
      listPeopleOnCall: async () => [],
      isResponder: async () => true,
      traceChange: async () => {},
      showInThread: async () => {},
    },
  })

  test('is not guessed while the person is alerted about several', async () => {
    expect(await chooseCluster(undefined, ana, servicesWith(everywhere, ['east']))).toBe('east')
    expect(await chooseCluster(undefined, ana, servicesWith(everywhere, ['east', 'main']))).toBeUndefined()
    expect(await chooseCluster('main', ana, servicesWith(everywhere, ['east']))).toBe('main')
  })

  test('is, when mistyped, answered only with the names of the clusters where the person has a role', async () => {
    await expect(chooseCluster('x', ana, servicesWith(inMain))).rejects.toMatchObject({ values: { clusters: 'main' } })
    expect(await chooseCluster('x', { ...ana, identity: 'slack:UEVA' }, servicesWith(inMain))).toBeUndefined()
  })
})

test.each([
  [allChannels, 'slack:CMAIN, slack:CEAST'],
  [['discord:1', 'discord:2'], 'discord'],
])('another channel in Slack is told only the channels that Slack can link', (taken, channels) => {
  const services = { channels: { clusterOf: () => undefined, taken: () => taken } }
  const refusal = expect.objectContaining({ code: 'wrong-channel', values: { channels } })
  expect(() => requireOpenChannel({ identity: 'slack:UANA', target: 'slack:COTHER' }, services)).toThrow(refusal)
})
