/**
 * The reasons for which Proxmox VE 8 and 9 refuse to join a host to a cluster, from `API2/ClusterConfig.pm` and
 * `Cluster/Setup.pm` in pve-cluster. In each row, pve3 joins the cluster of pve1 and pve2.
 */
import { expect } from 'vitest'
import { explainJoinFailure } from '../../src/cluster/nodes/membership/join-rules.ts'
import { Secret } from '../../src/core/secret.ts'
import { addGuest } from '../../src/simulator/odd/add-guest.ts'
import { formCluster } from '../../src/simulator/system/hosts.ts'
import { findTask } from '../../src/simulator/system/tasks.ts'
import { visibleText } from '../card-text.ts'
import { JoinSite, passwordOf } from '../cluster/nodes/join-site.ts'
import type { Refusal } from './refusal.ts'

interface Situation {
  given?: (site: JoinSite) => unknown
  /** The links to type and to send. */
  links?: Record<string, string>
  code: string
  /** Matches the log of Proxmox's failed task. */
  proxmoxSays: RegExp
}

const toLine = (links = {}): string =>
  ['cluster join pve3', ...Object.entries(links).map((link) => link.join(':'))].join(' ')

/** Sends the request to join without any check, and returns the log of its task. */
async function joinUnchecked(site: JoinSite, links: Situation['links']): Promise<string> {
  const root = site.openRoot()
  const client = root.open({ host: 'pve3' }, root.password({ host: 'pve3' }))
  const { ip: hostname, certificate } = site.node('pve1')
  const password = new Secret(passwordOf('pve1'))
  const upid = await client.joinCluster({
    hostname,
    fingerprint: certificate.fingerprint,
    password,
    links: links ?? {},
  })
  await client.close()

  await site.sim.cluster.clock.advance(30)
  return findTask(site.node('pve3'), upid)!.lines.join('\n')
}

/** The plan or the job's checks stop the join, so Quorum never sends the request that Proxmox refuses. */
const predicted = (rule: string, { given, links, code, proxmoxSays }: Situation): Refusal => ({
  rule,
  verdict: 'predicted',
  async check() {
    const site = await JoinSite.open()
    await given?.(site)

    const { error } = await site.plan(toLine(links))
    expect((error ?? (await site.join(toLine(links))).error)?.code).toBe(code)
    expect(site.joinRequests).toEqual([])
    expect(await joinUnchecked(site, links)).toMatch(proxmoxSays)
  },
})

/** Proxmox's task fails before it changes anything, and the job's card names the cause. */
const explained = (rule: string, { given, links, code, proxmoxSays }: Situation): Refusal => ({
  rule,
  verdict: 'explained',
  async check() {
    const site = await JoinSite.open()
    const job = await site.order(toLine(links))

    // Change the site after the job's own checks.
    const { error } = await site.run(job, {
      expectChanges: async () => void given?.(site),
      saveTaskLog: async () => {},
    })
    expect(error).toMatchObject({ code, raw: expect.stringMatching(proxmoxSays) })
    expect(error?.says).not.toMatch(/\{\w+\}/)
    expect(site.entryOf('pve3')).toBeUndefined()
  },
})

/** Like `explained`, for a state that the simulator doesn't have. */
const recognized = (rule: string, message: string, code: string): Refusal => ({
  rule,
  verdict: 'explained',
  check: async () => expect(explainJoinFailure([message]).code).toBe(code),
})

const unreachable = (rule: string, because: string): Refusal => ({ rule, verdict: 'unreachable', because })

/** Adds pve9, which has been off since before the others booted, and which their `/etc/hosts` doesn't list. */
function addForgottenMember(site: JoinSite): void {
  const absent = {
    ...site.node('pve2'),
    name: 'pve9',
    nodeid: 9,
    ip: '172.16.1.109',
    power: 'off',
    member: false,
  } as const
  site.sim.cluster.nodes.push({ ...absent, tasks: [], processes: new Map() })
  absent.config.corosync!.nodes.push({ name: 'pve9', nodeid: 9, votes: 1, ring0: absent.ip })
}

export const joinRefusals: Refusal[] = [
  // What the host checks about itself.
  predicted('the host has the key, the configuration or a running corosync of a cluster', {
    given: ({ node }) => formCluster([node('pve3')], 'other'),
    code: 'join-in-cluster',
    proxmoxSays: /corosync\.conf' already exists/,
  }),
  recognized(
    'the host has left a cluster, but kept its corosync key',
    "* authentication key '/etc/corosync/authkey' already exists",
    'join-in-cluster-found',
  ),
  predicted('the host has a guest', {
    given: ({ sim }) => addGuest(sim.cluster, { vmid: 100, name: 'web', node: 'pve3', state: 'stopped', keys: {} }),
    code: 'join-guests',
    proxmoxSays: /already contains virtual guests/,
  }),
  recognized(
    "the host's name resolves to no address",
    "hostname lookup 'pve3' failed - failed to get address info for: pve3: Name or service not known",
    'join-name-unresolved',
  ),
  explained('the host lacks the address that its name resolves to', {
    given: ({ node }) => (node('pve3').hosts = '10.0.0.7 pve3\n'),
    code: 'join-hosts-file',
    proxmoxSays: /local node address: cannot use IP '10\.0\.0\.7'/,
  }),
  explained("the host lacks a link's address", {
    links: { link0: '172.16.1.77' },
    code: 'join-link-found',
    proxmoxSays: /link0: cannot use IP '172\.16\.1\.77'/,
  }),
  explained('a link is a name that does not resolve', {
    links: { link0: 'pve3-ring' },
    code: 'join-link-found',
    proxmoxSays: /link0: cannot use 'pve3-ring'/,
  }),
  recognized(
    "another change holds the host's lock",
    "can't lock file '/var/lock/pvecm.lock' - got timeout",
    'join-busy',
  ),

  // The host's login to a member.
  explained('the host cannot reach the member', {
    given: ({ node }) => (node('pve1').ip = '172.16.1.9'),
    code: 'join-unreachable',
    proxmoxSays: /Can't connect/,
  }),
  explained('the member shows another certificate', {
    given: ({ node }) => (node('pve1').certificate = node('pve2').certificate),
    code: 'join-fingerprint',
    proxmoxSays: /not verified/,
  }),
  predicted("the member's root password is wrong", {
    given: ({ node }) => node('pve1').shadow.set('root@pam', 'changed'),
    code: 'root-password',
    proxmoxSays: /authentication failure/,
  }),
  predicted("the cluster's root has a second factor", {
    given: ({ node }) => (node('pve1').config.access.users.get('root@pam')!.tfa = true),
    code: 'root-second-factor',
    proxmoxSays: /TFA-enabled login/,
  }),
  unreachable('the caller is not root@pam', 'The job logs in as root.'),
  unreachable('the two sides have incompatible versions of the join protocol', 'Versions 8 and 9 use the same one.'),

  // What the member checks.
  predicted('the cluster has no quorum', {
    given: (site) => site.powerOff('pve2'),
    code: 'no-quorum',
    proxmoxSays: /no quorum/,
  }),
  explained("the cluster's members have different links", {
    given: ({ entryOf }) => (entryOf('pve2')!.ring1 = '10.9.0.2'),
    code: 'join-invalid-config',
    proxmoxSays: /invalid corosync\.conf/,
  }),
  predicted("a member already uses a link's address", {
    given: (site) => site.addAddress('pve3', '172.16.1.104/24'),
    links: { link0: '172.16.1.104' },
    code: 'join-address-taken',
    proxmoxSays: /already used on link/,
  }),
  predicted("the host has no address for one of the cluster's links", {
    given: (site) => site.addLink(1, '10.9.0'),
    links: { link0: '172.16.1.105' },
    code: 'join-range',
    proxmoxSays: /link 1 exists in cluster config/,
  }),
  predicted('the host names a link that the cluster lacks', {
    given: (site) => site.addAddress('pve3', '10.9.0.3/24'),
    links: { link0: '172.16.1.105', link1: '10.9.0.3' },
    code: 'join-no-such-link',
    proxmoxSays: /link 1 specified for new node/,
  }),
  unreachable('the request names no link, and the cluster has several', 'Quorum always names every link.'),
  unreachable('the request has neither a link nor a fallback address', 'Quorum always names every link.'),
  predicted('a member already has the name', {
    given: ({ node }) =>
      node('pve1').config.corosync!.nodes.push({ name: 'pve3', nodeid: 3, votes: 1, ring0: '10.0.0.3' }),
    code: 'join-name-taken',
    proxmoxSays: /can't add existing node/,
  }),
  recognized(
    "another change holds the lock of the cluster's configuration",
    "cfs-lock 'file-corosync_conf' error: got lock request timeout",
    'join-busy',
  ),

  // The request for the members' addresses and fingerprints.
  predicted('the member is in no cluster', {
    given: (site) => site.reset([]),
    code: 'no-own-cluster',
    proxmoxSays: /no cluster configured/,
  }),
  unreachable('the preferred member is unknown', 'Quorum names the member that has just responded.'),
  {
    rule: 'a member has no certificate',
    verdict: 'predicted',
    async check() {
      const site = await JoinSite.open()
      site.node('pve2').lacksCertificate = true

      await expect(site.harness.proxmox.joinInfo()).rejects.toThrow(/pve-ssl\.pem' does not exist/)
      expect((await site.plan('cluster join pve3')).error?.hint).toBe('cluster join pve2')
    },
  },
  {
    rule: "an absent member's name does not resolve",
    verdict: 'predicted',
    async check() {
      const site = await JoinSite.open()
      addForgottenMember(site)

      await expect(site.harness.proxmox.joinInfo()).rejects.toThrow(/hostname lookup 'pve9' failed/)
      expect(visibleText(await site.plan('cluster info'))).toContain(site.node('pve1').certificate.fingerprint)
      expect(await site.join('cluster join pve3')).toMatchObject({ values: { host: 'pve3' }, warnings: [] })
    },
  },
]
