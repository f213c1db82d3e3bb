/** Joins that Proxmox rejects, or that stop halfway: what the card says, and what the job repairs. */
import { describe, expect, onTestFinished, test } from 'vitest'
import { UserError } from '../../../src/core/errors.ts'
import type { Field } from '../../../src/core/message.ts'
import type { TaskRequest } from '../../../src/core/step-runner.ts'
import { PveFault } from '../../../src/simulator/base/fault.ts'
import clusterJoin from '../../../workers/cluster/cluster-join.ts'
import clusterJoinAddress from '../../../workers/cluster/cluster-join-address.ts'
import { until } from '../../until.ts'
import { JoinSite, passwordOf, translateJoinText } from './join-site.ts'
import { makeHostCertificate, RecordingHost } from './recording-host.ts'

const site = JoinSite.forEachTest()

/** Calls `change` when the job has finished its checks and is about to send the request to join. */
const afterChecks = (change: () => unknown) => ({ expectChanges: async () => void (await change()) })

/** Calls `change` once corosync lists pve3, which is eight seconds before its vote. */
function onceListed(change: () => unknown): void {
  site.rootCalls.pve3 = (real) => ({
    async joinCluster(request) {
      const upid = await real.joinCluster(request)
      await site.sim.cluster.clock.advance(2)
      await change()
      return upid
    },
  })
}

/** Returns what the card of a failed join of pve3 lists as left on the cluster. A join by address lists the same. */
async function readLeftovers() {
  const context = { proxmox: site.harness.proxmox, translate: translateJoinText }
  const byName = await clusterJoin.leftovers!({ ...context, payload: { host: 'pve3' } } as never)
  const results = { get: () => 'pve3' }
  expect(await clusterJoinAddress.leftovers!({ ...context, payload: {}, results } as never)).toEqual(byName)
  return byName
}

const listRestarts = () => site.node('pve3').tasks.filter(({ type }) => type === 'srvrestart')

describe('if something changes after the checks, Proxmox rejects the join and the card names the cause', () => {
  test.each<[string, () => unknown, string, string]>([
    ['a new link', () => site.addLink(1, '10.9.0'), 'join-links-differ', 'The links of pve3 are not those of'],
    ['a lost address', () => site.node('pve3').interfaces.pop(), 'join-hosts-file', 'not one of its addresses'],
    [
      'a taken address',
      () => (site.entryOf('pve2')!.ring0 = '172.16.1.105'),
      'join-address-taken-found',
      'already uses the address 172.16.1.105',
    ],
    ['a new password', () => site.node('pve1').shadow.clear(), 'root-password', 'Wrong root password for pve1.'],
    [
      'a new certificate',
      () => (site.node('pve1').certificate = site.node('pve2').certificate),
      'join-fingerprint',
      'pve1 shows another certificate',
    ],
    ['a new address', () => (site.node('pve1').ip = '172.16.1.9'), 'join-unreachable', 'pve1 at 172.16.1.103:8006'],
  ])('%s', async (_, change, code, says) => {
    const savedLog: string[] = []
    const saveTaskLog = async (_upid: string, lines: string[]) => void savedLog.splice(0, Infinity, ...lines)

    const { error } = await site.join('cluster join pve3', { ...afterChecks(change), saveTaskLog })

    expect(error).toMatchObject({ code, says: expect.stringContaining(says) })
    expect(savedLog.at(-1)).toMatch(/^TASK ERROR: /)
    expect(await readLeftovers()).toEqual([{ undone: 'join' }])
  })
})

describe('once corosync lists the host', () => {
  test('a failed task leaves a half-done join, and the card says how to undo it', async () => {
    site.rootCalls.pve3 = (real) => ({
      async task(upid) {
        const task = await real.task(upid)
        return site.entryOf('pve3') ? { ...task, exit: 'unexpected status' } : task
      },
    })

    const { error } = await site.join('cluster join pve3')

    expect(error).toMatchObject({ code: 'join-half-done', hint: expect.stringContaining('pvecm delnode pve3') })
    expect(await readLeftovers()).toEqual(['pve3 is in the configuration of office, offline'])
  })

  test.each<[string, () => unknown]>([
    ['loses power', () => site.powerOff('pve3')],
    ['is online without a vote', () => (site.entryOf('pve3')!.votes = 0)],
  ])('the job gives up after three minutes if the host %s', async (_, change) => {
    onceListed(change)

    const { error } = await site.join('cluster join pve3')

    const says = 'pve3 was added to office, but no member has seen its vote after 180 s.'
    expect(error).toMatchObject({ code: 'join-no-vote', says })
  })

  test('a vote does not count while the cluster has no quorum', async () => {
    const { listeners } = site.sim.cluster
    const addAbsentVotes = ({ kind }: { kind: string }) =>
      kind === 'membership' && site.node('pve1').config.corosync!.nodes.push({ name: 'pve9', nodeid: 9, votes: 9 })
    listeners.add(addAbsentVotes)
    onTestFinished(() => void listeners.delete(addAbsentVotes))

    expect((await site.join('cluster join pve3')).error?.code).toBe('join-no-vote')
  })
})

test('a join succeeds with warnings if its task fails at the very end and the storages cannot be read', async () => {
  const { cluster } = site.sim
  const { intercept } = cluster
  cluster.intercept = (call, carryOut) => {
    if (call.path === '/nodes/pve3/storage') throw new PveFault(500, 'got timeout')
    return intercept!(call, carryOut)
  }
  async function startTask(_step: string, { send }: TaskRequest) {
    const upid = await send()
    await cluster.clock.advance(20)
    await until(() => site.node('pve3').tasks[0]?.exitstatus === 'OK', 'the end of the join')
    site.node('pve3').tasks[0]!.exitstatus = 'unable to merge the SSH keys'
    await cluster.clock.advance(20)
    return upid
  }

  const { warnings } = await site.join('cluster join pve3', { step: { startTask } })

  expect(warnings).toEqual([
    'The storages of pve3 could not be checked. See: `storage list`',
    expect.stringMatching(/^The Proxmox task ended with an error.*: unable to merge the SSH keys\. .* on pve3$/),
  ])
  expect(listRestarts()).toEqual([])
})

describe('a resumed job that cannot log in to the host again', () => {
  test.each([
    ['waits for its vote if corosync lists it by then', true, 'join-no-vote'],
    ['fails otherwise', false, 'root-password'],
  ])('%s', async (_, isListed, code) => {
    const job = await site.order('cluster join pve3')
    const run = async (step: string, work: () => Promise<unknown>) =>
      step === 'host' ? { links: ['172.16.1.105'] } : work()
    // The job adds the links to its card just before it logs in to the host.
    async function addCardFields([field]: Field[]) {
      if (field?.name !== 'Links') return
      if (isListed) site.node('pve1').config.corosync!.nodes.push({ name: 'pve3', nodeid: 3, votes: 1 })
      site.node('pve3').shadow.clear()
    }

    expect((await site.run(job, { step: { run }, addCardFields })).error?.code).toBe(code)
    expect(site.joinRequests).toEqual([])
  })
})

describe("the new node's API", () => {
  test('is awaited and not restarted if it starts slowly', async () => {
    site.node('pve3').slowRestartSeconds = 300

    expect((await site.join('cluster join pve3')).warnings).toEqual([])
    expect(site.node('pve3').isProxyStopped).toBeUndefined()
    expect(listRestarts()).toEqual([])
  })

  test('is restarted once if the task fails before the certificate, and the job waits for that', async () => {
    Object.assign(site.node('pve3'), { failsJoin: true, slowRestartSeconds: 64 })

    const { warnings } = await site.join('cluster join pve3')

    expect(warnings).toEqual([expect.stringContaining('Restarting pveproxy on pve3 created it.')])
    expect(listRestarts()).toMatchObject([{ id: 'pveproxy', exitstatus: 'OK' }])
    expect(site.node('pve3').isProxyStopped).toBeUndefined()
  })

  test('is named as the cause if its restart never ends', async () => {
    Object.assign(site.node('pve3'), { failsJoin: true, slowRestartSeconds: 86_400 })

    expect((await site.join('cluster join pve3')).error?.code).toBe('join-no-api')
  })

  test('that cannot be restarted gets the shell commands, and typing the join again repairs it', async () => {
    const { clock } = site.sim.cluster
    const startedAt = clock.now()
    site.node('pve3').failsJoin = true
    const refusal = new UserError('root-password', { place: 'pve3' })
    site.rootCalls.pve3 = () => ({ restartService: () => Promise.reject(refusal) })

    const { error } = await site.join('cluster join pve3')

    expect(error).toMatchObject({ code: 'join-without-certificate', hint: expect.stringContaining('updatecerts') })
    expect(await readLeftovers()).toEqual(['pve3 is in the configuration of office, online'])

    site.rootCalls = {}
    const { warnings } = await site.join('cluster join pve3')

    expect(warnings).toEqual([expect.stringContaining('Restarting pveproxy on pve3 created it.')])
    expect(site.node('pve3').lacksCertificate).toBeUndefined()
    expect(site.joinRequests).toHaveLength(1)
    // Neither job has waited the 15 minutes that a slow API gets.
    expect(clock.now() - startedAt).toBeLessThan(900)
  })

  test("is not restarted on another machine, to which the member's entry in quorum.yaml leads", async () => {
    site.node('pve2').lacksCertificate = true
    site.hosts[1] = { ...site.hosts[2]!, name: 'pve2' }

    const { error } = await site.join('cluster join pve2')

    expect(error?.code).toBe('join-without-certificate')
    expect(site.calls.filter(({ path }) => path.endsWith('/restart'))).toEqual([])
  })
})

test('a host that shows another certificate once its password is entered does not receive it', async () => {
  const host = await RecordingHost.start(await makeHostCertificate('pve4'))
  onTestFinished(() => host.close())
  host.actAs('pve4')
  const otherCertificate = await makeHostCertificate('pve4')
  const askForSecret = async () => {
    host.showCertificate(otherCertificate)
    return site.hosts[2]!.password
  }

  const { error } = await site.join(`cluster join ${host.address}`, { step: { askForSecret } })

  expect(error?.code).toBe('join-certificate-changed')
  expect(host.requests.join()).not.toContain(passwordOf('pve3'))
})

test('a join waits for other work on the cluster, and cannot be cancelled halfway', () => {
  for (const worker of [clusterJoin, clusterJoinAddress]) {
    expect(worker.locks({ host: 'pve3' } as never)).toEqual(['cluster'])
    expect(worker.onCancel).toBe('finish-task')
  }
})
