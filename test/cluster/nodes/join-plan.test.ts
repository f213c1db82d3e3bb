/** What `cluster join` shows before anybody confirms it, and the joins that it refuses at once. */
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { reinstallNode } from '../../../src/simulator/ceph/reinstall.ts'
import { pasteLine } from '../../../src/simulator/system/paste.ts'
import { fieldOf, warningsOf } from '../../commands/fixtures/ha-harness.ts'
import { JoinSite } from './join-site.ts'
import { makeHostCertificate, RecordingHost } from './recording-host.ts'

const site = JoinSite.forEachTest()

const refusalOf = async (line: string) => (await site.plan(line)).error

describe('the plan', () => {
  test('names the host, the member that it joins through, and the new size of the cluster', async () => {
    const question = await site.plan('cluster join PVE3')
    const card = await site.plan('cluster join PVE3 --explain')

    expect(question).toMatchObject({ state: 'waiting', title: expect.stringContaining('Join pve3 to cluster office') })
    expect(question.text).toMatch(/^The cluster will have 3 nodes\. If a check fails/)
    expect(fieldOf(card, 'Address of the host')).toBe(site.sim.endpoints[2])
    expect(fieldOf(card, 'Joins through')).toBe('pve1 (172.16.1.103)')
    expect(fieldOf(card, 'Fingerprint of pve1')).toBe(site.node('pve1').certificate.fingerprint)
    expect(fieldOf(card, 'Links')).toBe('link0: its address in the network of 172.16.1.103/24')
    expect(fieldOf(card, 'Nodes')).toBe('2 → 3')
    expect(warningsOf(card)).toEqual([
      expect.stringMatching(/^The job checks pve3 first.* root password is not used/),
      expect.stringMatching(/^A join replaces the users, tokens and storages of pve3/),
    ])
    expect(site.harness.enqueued).toEqual([])
  })

  test('goes through the second member if the first is off, with its address and fingerprint', async () => {
    site.addLink(0, '10.8.0')
    site.entryOf('pve2')!.votes = 2
    await site.powerOff('pve1')

    const card = await site.plan('cluster join pve3 link0:10.8.0.3 --explain')

    const { fingerprint } = site.node('pve2').certificate
    expect(fieldOf(card, 'Joins through')).toBe('pve2 (172.16.1.104)')
    expect(fieldOf(card, 'By hand, in a shell')).toBe(
      `pvecm add 172.16.1.104 --link0 10.8.0.3 --fingerprint ${fingerprint}   # pve3`,
    )
  })

  test('with lose:yes says what will be lost, instead of offering lose:yes', async () => {
    const card = await site.plan('cluster join pve3 lose:yes')

    expect(card.text).toMatch(/^Users, tokens and storages that only pve3 has will be lost\./)
    expect(card.text).not.toContain('lose:yes')
  })

  test('warns that a cluster of one node is read-only for a moment', async () => {
    await site.reset(['pve1'])

    const { text } = await site.plan('cluster join pve3')

    expect(text).toContain('The cluster is read-only for a few seconds.')
  })

  test('warns that the QDevice must be removed first, by name and by address', async () => {
    site.node('pve1').config.corosync!.qdevice = { isConnected: true }

    for (const host of ['pve3', site.addressOf('pve3')]) {
      expect((await site.plan(`cluster join ${host}`)).text, host).toContain('pvecm qdevice remove')
    }
  })

  test('stays valid if another host joins before the confirmation', async () => {
    const { key } = await site.plan('cluster join pve3')
    site.node('pve1').config.corosync!.nodes.push({ name: 'pve9', nodeid: 9, votes: 1, ring0: '172.16.1.109' })

    await site.harness.click(key, 'confirm', 'admin')

    expect(site.harness.enqueued).toMatchObject([{ worker: 'cluster-join', payload: { host: 'pve3', lose: false } }])
  })
})

test.each([
  ['an operator', 'operator', 'cluster join pve3', 'not-allowed'],
  ['a time at which nobody may be there to enter a password', 'admin', 'cluster join pve3 at:02:00', 'at-needs-person'],
  ['a fingerprint for a listed host', 'admin', 'cluster join pve3 fingerprint:AB', 'fingerprint-of-listed-host'],
])('%s is refused', async (_, who, line, code) => {
  expect((await site.harness.say(line, who)).error?.code).toBe(code)
})

test('a host that is in no cluster itself cannot be joined', async () => {
  await site.reset([])

  const error = await refusalOf('cluster join pve3')

  expect(error).toMatchObject({ code: 'no-own-cluster', hint: 'cluster create NAME first:pve1' })
})

test('a cluster is only created on an address that its host lists, or may have from DHCP', async () => {
  await site.reset([])
  const line = 'cluster create office link0:10.9.9.9'
  expect((await refusalOf(line))?.code).toBe('join-link')

  site.node('pve1').interfaces[1]!.method = 'dhcp'

  expect(await refusalOf(line)).toBeUndefined()
})

test('a name that may mean a machine of another cluster is checked, for the host and for the member', async () => {
  const checked: string[] = []
  site.harness.services.refuseAmbiguousHost = (name, use) => void checked.push(`${use} ${name}`)

  await site.plan('cluster join pve3')

  expect(new Set(checked)).toEqual(new Set(['new-host pve3', 'member pve1']))
})

describe('quorum', () => {
  test('no host joins a cluster without quorum, by name or by address', async () => {
    await site.powerOff('pve2')

    for (const host of ['pve3', site.addressOf('pve3')]) {
      expect((await refusalOf(`cluster join ${host}`))?.code, host).toBe('no-quorum')
    }
  })

  // A join ends the effect of `pvecm expected`. With the new node, 2 of 3 votes are a majority, but 2 of 4 are not.
  test.each([
    [1, 'planned', undefined],
    [2, 'refused', 'join-lowered-votes'],
  ])('with lowered votes, one vote present and %i missing, the join is %s', async (missingVotes, _, code) => {
    site.entryOf('pve2')!.votes = missingVotes
    await site.powerOff('pve2')
    pasteLine(site.sim.cluster, site.node('pve1'), 'pvecm expected 1')

    expect((await refusalOf('cluster join pve3'))?.code).toBe(code)
  })
})

describe('in a cluster with links 0 and 2', () => {
  test.each([
    ['link1:10.9.0.3', 'join-no-such-link', 'Cluster office has no link1. Its links: link0, link2.'],
    ['link0:172.16.1.104', 'join-address-taken', 'link0: 172.16.1.104 is the address of node pve2.'],
    ['link2:10.9.0.2', 'join-address-taken', 'link2: 10.9.0.2 is the address of node pve2.'],
    ['link0:fd00::3 link2:fd00::3', 'same-link-address', 'Two links cannot have the same address, fd00::3.'],
  ])('%s is refused, by name and by address', async (links, code, says) => {
    site.addLink(2, '10.9.0')

    expect(await refusalOf(`cluster join pve3 ${links}`)).toMatchObject({ code, says: expect.stringContaining(says) })
    expect((await refusalOf(`cluster join ${site.addressOf('pve3')} ${links}`))?.code).toBe(code)
  })

  test('an address in another network gets a warning, unless the link is a routed mesh', async () => {
    site.addLink(2, '10.9.0')
    const warn = async (host: string) => (await site.plan(`cluster join ${host} link2:10.9.1.3`)).text

    for (const host of ['pve3', site.addressOf('pve3')]) {
      expect(await warn(host)).toContain('link2: 10.9.1.3 is not in the network 10.9.0.1/24. Without a route')
    }
    site.node('pve1').interfaces.at(-1)!.cidr = '10.9.0.1/32'
    expect(await warn('pve3')).not.toContain('link2')
  })

  test('a typed address is shown on its own link', async () => {
    site.addLink(2, '10.9.0')

    for (const host of ['pve3', site.addressOf('pve3')]) {
      const card = await site.plan(`cluster join ${host} link2:10.9.0.255`)
      expect(fieldOf(card, 'Links')).toBe('link0: its address in the network of 172.16.1.103/24, link2: 10.9.0.255')
    }
  })

  test("with a root worker, the host's own addresses are shown", async () => {
    site.addLink(2, '10.9.0')
    site.measureHosts()
    const linksOf = async (line: string) => fieldOf(await site.plan(line), 'Links')
    expect((await refusalOf('cluster join pve3'))?.code).toBe('join-range')

    site.addAddress('pve3', '10.9.0.3/24')

    expect(await linksOf('cluster join pve3')).toBe('link0: 172.16.1.105, link2: 10.9.0.3')
    expect(await linksOf('cluster join pve3 link2:fd00::3')).toContain('link2: fd00::3')
  })
})

test('a listed host that shows another certificate than that of quorum.yaml is refused', async () => {
  const host = await RecordingHost.start(await makeHostCertificate('pve3'))
  onTestFinished(() => host.close())
  site.hosts[2]!.endpoint = `https://${host.address}`
  site.measureHosts()

  expect((await refusalOf('cluster join pve3'))?.code).toBe('root-untrusted')
  expect(host.requests).toEqual([])
})

describe('a member', () => {
  test('is not joined again', async () => {
    for (const name of ['pve2', 'pve1']) {
      const card = await site.plan(`cluster join ${name}`)
      expect(card).toMatchObject({ state: 'ok', title: `${name} is already a member of office` })
    }
  })

  test('is not called one on its own word, when no other member responds', async () => {
    await site.powerOff('pve2', 'pve3')

    expect((await refusalOf('cluster join pve1'))?.code).toBe('no-quorum')
  })

  test('is recognised by its address on a second link', async () => {
    site.entryOf('pve2')!.ring1 = '127.0.0.1'

    const error = await refusalOf(`cluster join ${site.addressOf('pve3')}`)

    expect(error).toMatchObject({ code: 'join-already-member', hint: 'node status pve2' })
  })

  test('without a certificate is offered a repair, but not while a join is running', async () => {
    site.node('pve2').lacksCertificate = true
    expect((await site.plan('cluster join pve2')).title).toContain('Complete the join of pve2 to cluster office')
    expect((await site.plan('cluster join pve1')).title).toBe('pve1 is already a member of office')
    expect((await refusalOf('cluster join pve3'))?.code).toBe('node-without-certificate')

    const progress = { done: 1, of: 6 }
    site.harness.jobs.views = [{ id: 'j-1', cluster: 'main', worker: 'cluster-join-address', progress } as never]
    expect((await refusalOf('cluster join pve2'))?.code).toBe('node-still-joining')

    // The repair needs root's password, so a host that isn't listed gets the shell commands instead.
    site.harness.jobs.views = []
    site.harness.hosts.length = 0
    expect((await refusalOf('cluster join pve2'))?.code).toBe('join-without-certificate')
  })

  test('without a certificate is not repaired while a join that somebody else began is running on it', async () => {
    site.node('pve2').lacksCertificate = true
    const join = { upid: 'UPID:pve2:1', node: 'pve2', type: 'clusterjoin' }
    async function codeWith(task: object) {
      vi.spyOn(site.harness.reader, 'clusterTasks').mockResolvedValue([task] as never)
      return (await refusalOf('cluster join pve2'))?.code
    }

    expect(await codeWith(join)).toBe('node-still-joining')
    for (const other of [{ exit: 'OK' }, { node: 'pve1' }, { type: 'vzdump' }])
      expect(await codeWith({ ...join, ...other }), JSON.stringify(other)).toBeUndefined()

    // The list of tasks lags, and can still show the task of a job that has ended.
    site.harness.jobs.findByTask = async (_, upid) => (upid === join.upid ? ({ id: 'j-1' } as never) : undefined)
    expect(await codeWith(join)).toBeUndefined()
  })

  test('that was reinstalled must be removed first, or gets the steps that keep its OSDs', async () => {
    const rejoin = async (scenario: 'cluster' | 'ceph') => {
      await site.sim.reset(scenario)
      site.entryOf('pve3')!.ring1 = '127.0.0.1'
      await site.powerOff('pve3')
      await reinstallNode(site.sim.cluster, site.node('pve3'))
      return refusalOf(`cluster join ${site.addressOf('pve3')}`)
    }

    expect(await rejoin('cluster')).toMatchObject({ code: 'join-offline-member', hint: 'why pve3' })

    const steps = (await rejoin('ceph'))?.says.match(/(?<=`)(?:pvecm|ceph|cluster) [^`]+/g)
    expect(steps).toEqual([
      'pvecm delnode pve3',
      'ceph mon remove pve3',
      `cluster join ${site.addressOf('pve3')}`,
      'ceph setup nodes:pve1,pve2,pve3',
    ])
  })
})
