/**
 * The first half of joining a host to a cluster: logs in, checks the host, and starts Proxmox's join task on it.
 *
 * The host does the joining. It is told the address and certificate fingerprint of one member and that member's root
 * password, so the job needs two root logins. It then enters the configuration of corosync, which connects the nodes.
 *
 * Passwords are never stored, so after a crash the logins are repeated, while the checks return their stored results.
 * If corosync lists the host by then, nothing is sent. Otherwise the job looks for its task on the host before starting
 * one.
 */

import { UserError } from '../../../core/errors.ts'
import { membershipChanges, membershipTimeoutMs } from '../../../core/expected.ts'
import { bestEffort } from '../../../core/observed.ts'
import type { Template } from '../../../core/placeholders.ts'
import type { RunContext } from '../../../core/worker.ts'
import { logInAsRoot, type RootClient, readRootPassword } from '../../hosts/root-login.ts'
import { readJoiningHost, readMembership, refuseOtherClock } from './join-facts.ts'
import { chooseLinks, nameLinks, refuseUnfitHost, type TargetCluster } from './join-rules.ts'
import { describeLostStorage, type LostStorage } from './join-storages.ts'
import { describeLinks, type Links, linkNames } from './links.ts'
import { explainRejoin } from './reinstalled-node.ts'

export type JoinContext = RunContext<
  Links & { host: string; lose: boolean },
  {
    done: string
    steps: Record<'cluster' | 'host' | 'password' | 'join' | 'vote' | 'complete' | 'repair' | 'repaired', string>
    strings: { fingerprint: Template<'node'>; links: Template<never> }
  }
>

/** Values for the texts of errors. */
export interface JoinNames extends Record<string, string> {
  host: string
  cluster: string
  /** The member that the host contacts. */
  member: string
  job: string
}

/** A Proxmox task that joins the host, with the client that can read it. */
export interface JoinTask {
  upid: string
  client: RootClient
}

/**
 * Checks whether the host can join, then starts the join. There is no task if an earlier attempt has already added the host.
 * @throws UserError if it cannot join; nothing was changed then
 */
export async function startJoin(
  context: JoinContext,
  cluster: TargetCluster,
  names: JoinNames,
): Promise<{ task?: JoinTask; lostStorages?: LostStorage[] }> {
  const { payload, proxmox, root, job, runStep, startTaskOnce, addCardFields, translate } = context
  const { host } = payload
  const isInCorosync = async () => (await readMembership(proxmox, host))?.listed === true

  // A resumed job skips its finished steps, so the login happens at whichever point first needs it.
  let hostClient: RootClient | undefined
  const logInToHost = async (): Promise<RootClient> => {
    hostClient ??= await logInAsRoot(root, { host }, await readRootPassword(context, 'host', { host }), names)
    return hostClient
  }

  try {
    const hasSecondFactor = await bestEffort(proxmox.hasSecondFactor('root@pam'), 'with one, the login fails instead')
    if (hasSecondFactor) throw new UserError('root-second-factor', { ...names, place: cluster.name })

    const hostCheck = await runStep('host', async () => checkHost(context, cluster, await logInToHost()))
    const { lostStorages = [] } = hostCheck
    if (hostCheck.links === null || (await isInCorosync())) return { lostStorages }
    const links = nameLinks(cluster, hostCheck.links)

    const memberLogin = { host: cluster.member, cluster: job.cluster }
    const password = await readRootPassword(context, 'password', memberLogin)
    const { node, hostname, fingerprint } = await runStep('password', async () => {
      const memberClient = await logInAsRoot(root, memberLogin, password, names)
      return readMember(memberClient, cluster.member).finally(() => memberClient.close())
    })
    await addCardFields([
      { name: translate('links'), value: describeLinks(links) },
      { name: translate('fingerprint', { node }), value: fingerprint },
    ])

    const client = await logInToHost().catch(async (error) => {
      // While a host joins, it refuses every password.
      if (await isInCorosync()) return undefined
      throw error
    })
    if (!client) return { lostStorages }

    await context.expectChanges(membershipChanges(host), { forMs: membershipTimeoutMs })
    const upid = await startTaskOnce('join', {
      node: host,
      types: ['clusterjoin'],
      by: client,
      send: () => client.joinCluster({ hostname, fingerprint, password, links }),
    })
    return { task: { upid, client }, lostStorages }
  } catch (error) {
    await hostClient?.close()
    if (error instanceof UserError && error.code === 'join-name-taken') {
      throw await explainRejoin(proxmox, error, { node: host, nameOrAddress: host })
    }
    throw error
  }
}

/**
 * Chooses the host's addresses for the links. A member that was only offline needs none, which is stored as null.
 * @throws UserError if the host cannot join
 */
async function checkHost(
  { payload, proxmox }: JoinContext,
  cluster: TargetCluster,
  client: RootClient,
): Promise<{ links: string[] | null; lostStorages?: LostStorage[] }> {
  const { host, lose } = payload
  const facts = await readJoiningHost(client)

  const isAlreadyMember = facts.cluster === cluster.name && cluster.members.includes(host)
  if (isAlreadyMember) return { links: null }

  refuseUnfitHost(facts, cluster, { name: host, lose })
  await refuseOtherClock({ name: host, proxmox: client }, { name: cluster.member, proxmox })

  const typedLinks = linkNames.map((name) => payload[name])
  const links = chooseLinks(facts, cluster, typedLinks)
  if (!lose) return { links }

  const ownStorages = (await client.storageConfig()).filter(({ storage }) => !cluster.storages.includes(storage))
  return { links, lostStorages: ownStorages.map((section) => describeLostStorage(host, section)) }
}

/** Reads the address and fingerprint of the member that the host will contact. */
async function readMember(client: RootClient, expectedName: string) {
  const { members } = await client.clusterStatus()
  const node = members.find(({ local }) => local)?.name ?? expectedName

  const info = await client.joinInfo(node)
  const member = info?.members.find(({ name }) => name === node)
  const hostname = member?.address ?? member?.links[0]
  if (!member?.fingerprint || hostname === undefined) throw new UserError('no-own-cluster', { node })

  return { node, hostname, fingerprint: member.fingerprint }
}
