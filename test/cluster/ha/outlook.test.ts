import { describe, expect, test } from 'vitest'
import type { HaSnapshot } from '../../../src/cluster/guests/ha-state.ts'
import type { OutlookFacts, OutlookGuest, OutlookNode } from '../../../src/cluster/ha/prediction/forecast.ts'
import { describeOutlook } from '../../../src/cluster/ha/prediction/outlook.ts'
import type { Incident } from '../../../src/features/incidents/incidents.ts'
import { outlookGuestsOfNode, outlookNode } from '../../../src/features/incidents/outlook-facts.ts'
import { en } from '../../../src/text/en.ts'
import { es } from '../../../src/text/es.ts'

const offline: OutlookNode = { name: 'pve1', state: 'offline', isOff: true }
const online: OutlookNode = { name: 'pve1', state: 'online' }
const web1: OutlookGuest = {
  guest: 'vm:100',
  name: 'web1',
  running: true,
  haState: 'started',
  recovery: { outcome: 'moves', code: 'recovered' },
}
const db1: OutlookGuest = { guest: 'vm:101', name: 'db1', running: true }
const cache1: OutlookGuest = { guest: 'ct:102', name: 'cache1', running: true }

const english = (facts: Partial<OutlookFacts>) =>
  describeOutlook({ node: offline, guests: [], hasQuorum: true, ...facts }, { strings: en, language: 'en' })
const spanish = (facts: Partial<OutlookFacts>) =>
  describeOutlook({ node: offline, guests: [], hasQuorum: true, ...facts }, { strings: es, language: 'es' })

interface Case {
  when: string
  facts: Partial<OutlookFacts>
  broken: string
  next: string
  action: string
  commands?: string[]
}

const cases: Case[] = [
  {
    when: 'everything runs',
    facts: { node: online, guests: [web1, db1] },
    broken: '',
    next: '',
    action: 'Nothing to do.',
  },
  {
    when: 'the node has just failed, and Proxmox still calls its guests running',
    facts: { guests: [web1, db1] },
    broken: 'web1 and db1 are not running.',
    next: 'HA restarts web1 on another node in 2 to 4 minutes. db1 is not managed by HA and stays down.',
    action: 'Power on pve1.',
  },
  {
    when: 'all guests of the failed node are managed by HA',
    facts: { guests: [{ ...web1, target: 'pve2' }] },
    broken: 'web1 is not running.',
    next: 'HA restarts web1 on pve2 in 2 to 4 minutes.',
    action: 'Power on pve1.',
  },
  {
    when: 'the HA manager was on the failed node',
    facts: { node: { ...offline, isManager: true }, guests: [web1] },
    broken: 'web1 is not running.',
    next: 'HA restarts web1 on another node in 3 to 4 minutes.',
    action: 'Power on pve1.',
  },
  {
    when: 'a minute and a half has passed',
    facts: { node: { ...offline, state: 'fencing', offlineSeconds: 90 }, guests: [web1] },
    broken: 'web1 is not running.',
    next: 'HA restarts web1 on another node in 1 to 3 minutes.',
    action: 'Power on pve1.',
  },
  {
    when: 'the node is fenced',
    facts: { node: { ...offline, state: 'fenced', offlineSeconds: 130 }, guests: [web1] },
    broken: 'web1 is not running.',
    next: 'HA restarts web1 on another node within a minute.',
    action: 'Power on pve1.',
  },
  {
    when: 'HA takes longer than it ever should',
    facts: { node: { ...offline, offlineSeconds: 400 }, guests: [web1] },
    broken: 'web1 is not running.',
    next: 'HA should have restarted web1 on another node by now.',
    action: 'Power on pve1. Look at what keeps HA from restarting web1.',
    commands: ['ha status'],
  },
  {
    when: 'the node is offline and its guests run elsewhere',
    facts: {},
    broken: '',
    next: '',
    action: 'Power on pve1.',
  },
  {
    when: 'the node is back, and guests without HA are stopped',
    facts: { node: online, guests: [web1, { ...db1, running: false }, { ...cache1, running: false }] },
    broken: 'db1 and cache1 are not running.',
    next: '',
    action: 'Start the stopped guests: nothing does so automatically.',
    commands: ['vm start 101', 'ct start 102'],
  },
  {
    when: 'HA is about to start it on a node that is online',
    facts: { node: online, guests: [{ ...web1, running: false }] },
    broken: 'web1 is not running.',
    next: 'HA starts web1 on pve1 within a minute.',
    action: 'Nothing to do.',
  },
  {
    when: 'the cluster has no quorum',
    facts: { guests: [web1, db1], hasQuorum: false },
    broken: 'web1 and db1 are not running.',
    next: 'The cluster has no quorum: nothing is started or recovered until it is back, and nodes that run HA guests reset themselves after 60 s. db1 is not managed by HA and stays down.',
    action: 'Power on the nodes that are offline, or repair the network between them.',
    commands: ['quorum'],
  },
  {
    when: 'HA is disarmed',
    facts: { guests: [web1], isHaDisarmed: true },
    broken: 'web1 is not running.',
    next: 'HA is disarmed and does not restart web1.',
    action: 'Power on pve1. Arm HA.',
    commands: ['ha arm'],
  },
  {
    when: 'the guest runs and is in the error state',
    facts: { node: online, guests: [{ ...web1, haState: 'error' }] },
    broken: '',
    next: 'web1 is in the HA state "error": HA does nothing for it, not even if its node fails.',
    action: 'Correct the cause, then disable web1 in HA and enable it again.',
    commands: ['ha set 100 state:disabled', 'ha set 100 state:started'],
  },
  {
    when: 'no other node may run the guest',
    facts: { node: { ...offline, state: 'fenced' }, guests: [{ ...web1, haState: 'recovery' }] },
    broken: 'web1 is not running.',
    next: 'HA finds no node that may run web1. It keeps trying.',
    action: 'Power on pve1. If pve1 stays offline, change the HA rules of web1.',
  },
  {
    when: 'the node was rebooted and is not back',
    facts: { guests: [{ ...web1, haState: 'freeze' }] },
    broken: 'web1 is not running.',
    next: 'web1 starts when pve1 is back from its reboot. No other node takes it over.',
    action: 'If pve1 is not back in 10 minutes, power it on.',
  },
  {
    when: 'the guest was stopped on request',
    facts: { guests: [{ ...web1, running: false, haState: 'stopped' }] },
    broken: '',
    next: '',
    action: 'Power on pve1.',
  },
]

describe('the outlook when', () => {
  test.each(cases)('$when', ({ facts, commands = [], broken, next, action }) => {
    const { nodeSteps, guestsToStart: _guestsToStart, ...outlook } = english(facts)
    expect(outlook).toEqual({ broken, next, action, commands })
    // Every node that isn't online has the same next step.
    const nodeLines = facts.node === online ? [] : ['node wake pve1', 'node recover pve1']
    expect(nodeSteps.map(({ line }) => line)).toEqual(nodeLines)
  })
})

test('the same in Spanish', () => {
  expect(spanish({ guests: [web1, db1] })).toMatchObject({
    broken: 'web1 y db1 no funcionan.',
    next: 'HA reinicia web1 en otro nodo en 2 a 4 minutos. db1 no tiene HA y seguirá sin funcionar.',
    action: 'Enciende pve1.',
  })
})

test('a node with many guests is summed up', () => {
  const guests = Array.from({ length: 40 }, (_, i): OutlookGuest => ({ guest: `vm:${200 + i}`, haState: 'started' }))
  expect(english({ guests }).broken).toBe('vm:200, vm:201, vm:202 and 37 more are not running.')
})

describe('why NODE', () => {
  const guest = (vmid: number, name: string, status: string) => ({ vmid, name, status, kind: 'qemu', node: 'pve1' })
  const site = (status: 'online' | 'offline' | 'unknown', guests: object[], timestamp = 1000) =>
    ({
      nodes: [
        { name: 'pve1', status },
        { name: 'pve2', status: 'online' },
      ],
      guests,
      managed: [{ sid: 'vm:100', state: 'started' }],
      entries: [
        { type: 'master', node: 'pve2', status: 'pve2 (active)', timestamp: 1090 },
        { type: 'lrm', node: 'pve1', status: 'pve1 (active)', timestamp },
        { type: 'service', sid: 'vm:100', node: 'pve1', state: 'started', crmState: 'started' },
      ],
    }) as unknown as HaSnapshot
  const incident = {
    node: 'pve1',
    affected: [
      { guest: 'vm:100', state: 'down', failover: { node: 'pve1', startBlockers: [] } },
      { guest: 'vm:101', state: 'down' },
    ],
  } as unknown as Incident
  const explain = (of: HaSnapshot, incidents: Incident[]) => {
    const node = outlookNode(of, 'pve1')
    return english({ node, guests: outlookGuestsOfNode(of, node, incidents) })
  }

  test('after a minute Proxmox no longer tells which guests ran; the open incident does', () => {
    const guests = [guest(100, 'web1', 'unknown'), guest(101, 'db1', 'unknown'), guest(102, 'old1', 'unknown')]
    const { broken, next } = explain(site('offline', guests), [incident])
    expect(broken).toBe('web1 and db1 are down or unreachable: their state is unknown.')
    // It was last heard from 90 s ago.
    expect(next).toContain('HA restarts web1 on another node in 1 to 3 minutes.')
  })

  test('without an incident, nothing shows that the guest can start elsewhere', () => {
    const { next } = explain(site('offline', [guest(100, 'web1', 'unknown')]), [])
    expect(next).toMatch(/^HA tries to restart web1 .* Whether that works is unknown/)
  })

  test('a node without statistics yet is online: Proxmox calls its status unknown', () => {
    expect(explain(site('unknown', [guest(100, 'web1', 'running')]), [])).toMatchObject({ broken: '', commands: [] })
  })

  test('the node is back: a guest without HA that ran before is to be started, one that was stopped before is not', () => {
    const guests = [guest(100, 'web1', 'running'), guest(101, 'db1', 'stopped'), guest(102, 'old1', 'stopped')]
    expect(explain(site('online', guests), [incident])).toMatchObject({
      action: 'Start db1.',
      commands: ['vm start 101'],
    })
    expect(explain(site('online', guests), [])).toMatchObject({ broken: '', action: 'Nothing to do.' })
  })
})
