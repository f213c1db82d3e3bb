/**
 * The first half of joining a host to a cluster: logs in, checks the host, and starts Proxmox's join task on it.
 * joined-node.ts then waits for the result.
 *
 * The host performs the join itself. We pass it one member's address, certificate fingerprint and root password, and it
 * gets itself added to the corosync configuration. The job therefore needs two root logins, one for the host and one
 * for that member.
 *
 * Passwords are never stored, so after a crash we log in again, while the checks (`step.run`) return their stored
 * results. If corosync lists the host by then, we send nothing. Otherwise we look for an existing join task on the host
 * before starting one.
 */

import { UserError } from '../../../core/errors.ts'
import { membershipChanges, membershipTimeoutMs } from '../../../core/expected.ts'
import { bestEffort } from '../../../core/observed.ts'
import type { Template } from '../../../core/placeholders.ts'
import type { RunContext } from '../../../core/worker.ts'
import { logInAsRoot, type RootClient, readRootPassword } from '../../hosts/root-login.ts'
import { checkClockSkew, readJoiningHost, readMembership } from './join-facts.ts'
import { readJoinInfo } from './join-info.ts'
import { chooseLinks, nameLinks } from './join-links.ts'
import { maxClockDifferenceSeconds, refuseUnfitHost, type TargetCluster } from './join-rules.ts'
import { describeLostStorage, type LostStorage } from './join-storages.ts'
import { describeLinks, type Links, linkNames } from './links.ts'
import { explainRejoin } from './reinstalled-node.ts'

export type JoinContext = RunContext<
  Links & { host: string; lose: boolean },
  {
    done: string
    steps: Record<'cluster' | 'host' | 'password' | 'join' | 'vote' | 'complete' | 'repair' | 'repaired', string>
    strings: {
      fingerprint: Template<'node'>
      links: Template<never>
      otherVersion: Template<'host' | 'its' | 'theirs'>
      otherClock: Template<'host' | 'seconds'>
    }
  }
>

/** The placeholder values for the join's error messages. */
export interface JoinNames extends Record<string, string> {
  host: string
  cluster: string
  /** The existing member that the host connects to. */
  member: string
  job: string
}

/** The Proxmox task that joins the host, and a root client that can read its status. */
export interface JoinTask {
  upid: string
  client: RootClient
}

/** What the finished job has to tell the user about the host. */
interface HostNotes {
  lostStorages?: LostStorage[]
  warnings?: string[]
}

/**
 * Checks that the host can join, and starts the join. Returns no `task` if the host has already been added, for example
 * by an earlier attempt.
 * @throws UserError if the host can't join. Nothing has been changed in that case.
 */
export async function startJoin(
  context: JoinContext,
  cluster: TargetCluster,
  names: JoinNames,
): Promise<HostNotes & { task?: JoinTask }> {
  const { payload, proxmox, root, job, step, addCardFields, translate } = context
  const { host } = payload
  const isInCorosync = async () => (await readMembership(proxmox, host))?.listed === true

  // Log in lazily, because a resumed job skips its finished steps and may first need the client at a later point.
  let hostClient: RootClient | undefined
  const logInToHost = async (): Promise<RootClient> => {
    hostClient ??= await logInAsRoot(root, { host }, await readRootPassword(context, 'host', { host }), names)
    return hostClient
  }

  try {
    const hasSecondFactor = await bestEffort(proxmox.hasSecondFactor('root@pam'), 'with one, the login fails instead')
    if (hasSecondFactor) throw new UserError('root-second-factor', { ...names, place: cluster.name })

    const { links: addresses, ...notes } = await step.run('host', async () =>
      checkHost(context, cluster, await logInToHost()),
    )
    // `addresses` is `null` if the host is already a member.
    if (addresses === null || (await isInCorosync())) return notes
    const links = nameLinks(cluster, addresses)

    const memberLogin = { host: cluster.member, cluster: job.cluster }
    const password = await readRootPassword(context, 'password', memberLogin)
    // Log in to the member, which tests its password before the host relies on it, and read its address.
    const { node, hostname, fingerprint } = await step.run('password', async () => {
      const memberClient = await logInAsRoot(root, memberLogin, password, names)
      return readMember(memberClient, cluster.member).finally(() => memberClient.close())
    })
    await addCardFields([
      { name: translate('links'), value: describeLinks(links) },
      { name: translate('fingerprint', { node }), value: fingerprint },
    ])

    const client = await logInToHost().catch(async (error) => {
      // A host rejects every password while it is joining, so a failed login may mean that the join is underway.
      if (await isInCorosync()) return undefined
      throw error
    })
    if (!client) return notes

    // Announce the membership change, so that it doesn't raise an alert.
    await context.expectChanges(membershipChanges(host), { forMs: membershipTimeoutMs })
    const upid = await step.startTask('join', {
      node: host,
      types: ['clusterjoin'],
      by: client,
      send: () => client.joinCluster({ hostname, fingerprint, password, links }),
    })
    return { task: { upid, client }, ...notes }
  } catch (error) {
    await hostClient?.close()
    // The name may be taken because this is a reinstalled Ceph node, for which we have specific advice.
    if (error instanceof UserError && error.code === 'join-name-taken') {
      throw await explainRejoin(proxmox, error, { node: host, nameOrAddress: host })
    }
    throw error
  }
}

/**
 * Validates the host and chooses its link addresses. `links` is `null` if it is already a member that was offline.
 * @throws UserError if the host can't join.
 */
async function checkHost(
  { payload, proxmox, translate }: JoinContext,
  cluster: TargetCluster,
  client: RootClient,
): Promise<HostNotes & { links: string[] | null }> {
  const { host, lose } = payload
  const facts = await readJoiningHost(client)

  const isAlreadyMember = facts.cluster === cluster.name && cluster.members.includes(host)
  if (isAlreadyMember) return { links: null }

  refuseUnfitHost(facts, cluster, { name: host, lose })
  const seconds = await checkClockSkew({ name: host, proxmox: client }, { name: cluster.member, proxmox })

  const warnings: string[] = []
  if (facts.version !== cluster.version)
    warnings.push(translate('otherVersion', { host, its: facts.version, theirs: cluster.version }))
  if (seconds > maxClockDifferenceSeconds) warnings.push(translate('otherClock', { host, seconds }))

  const typedLinks = linkNames.map((name) => payload[name])
  const links = chooseLinks(facts, cluster, typedLinks)
  // `lose` means that the user accepts losing the host's own storages. Note how to add each of them again.
  if (!lose) return { links, warnings }

  const hostOnlyStorages = (await client.storageConfig()).filter(({ storage }) => !cluster.storages.includes(storage))
  return { links, warnings, lostStorages: hostOnlyStorages.map((section) => describeLostStorage(host, section)) }
}

/** Returns the name, address and certificate fingerprint of the member that the host will connect to. */
async function readMember(client: RootClient, expectedName: string) {
  const { members } = await client.clusterStatus()
  const node = members.find(({ local }) => local)?.name ?? expectedName

  const info = await readJoinInfo(client, node)
  const member = info?.members.find(({ name }) => name === node)
  const hostname = member?.address ?? member?.links[0]
  if (!member?.fingerprint || hostname === undefined) throw new UserError('no-own-cluster', { node })

  return { node, hostname, fingerprint: member.fingerprint }
}
