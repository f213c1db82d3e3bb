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

import { asDetail } from '../../../core/cards/marks.ts'
import { UserError } from '../../../core/errors.ts'
import { membershipChanges, membershipTimeoutMs } from '../../../core/expected.ts'
import { bestEffort } from '../../../core/observed.ts'
import type { Template } from '../../../core/placeholders.ts'
import type { Secret } from '../../../core/secret.ts'
import type { RunContext } from '../../../core/worker.ts'
import { logInAsRoot, type RootClient, readRootPassword } from '../../hosts/root-login.ts'
import { checkClockSkew, readJoiningHost, readMembership } from './join-facts.ts'
import { readJoinInfo } from './join-info.ts'
import { chooseLinks, nameLinks } from './join-links.ts'
import { maxClockDifferenceSeconds, refuseUnfitHost, type TargetCluster } from './join-rules.ts'
import { describeLostStorage, type LostStorage } from './join-storages.ts'
import { describeLinks, type Links, linkNames } from './links.ts'
import { explainRejoin } from './reinstalled-node.ts'

/** The context of the `cluster-join` worker, with the parts of its payload and texts that are used here. */
export type JoinContext = RunContext<
  Links & { host: string; lose: boolean },
  {
    done: string
    steps: Record<'cluster' | 'host' | 'password' | 'join' | 'vote' | 'complete' | 'repair' | 'repaired', string>
    strings: {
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

export interface StartedJoin {
  /** Undefined if the host had already been added, for example by an earlier attempt. */
  task: JoinTask | undefined
  /** The nodes that the cluster had before the join. */
  earlierMembers: string[]
  lostStorages: LostStorage[]
  warnings: string[]
}

/** The stored result of checking the host. It is empty if the host turns out to be a member that was offline. */
interface HostCheck {
  /** The host's address on each of corosync's networks. */
  links?: string[]
  lostStorages?: LostStorage[]
  warnings?: string[]
}

/** Starts the join of one host. Disposing it closes the root login to the host, which is also the task's `client`. */
export class JoinStarter implements AsyncDisposable {
  readonly #context: JoinContext
  readonly #names: JoinNames
  #hostClient: RootClient | undefined

  constructor(context: JoinContext, names: JoinNames) {
    this.#context = context
    this.#names = names
  }

  /**
   * Checks that the host can join, and starts the join.
   * @throws UserError if the host can't join. Nothing has been changed in that case.
   */
  async start(cluster: TargetCluster): Promise<StartedJoin> {
    await this.#refuseSecondFactor()

    const checkHost = () => this.#checkHost(cluster).catch((error: unknown) => this.#rethrowWithAdvice(error))
    const { links, lostStorages = [], warnings = [] } = await this.#context.step.run('host', checkHost)

    const mustJoin = links && !(await this.#isInCorosync())
    const task = mustJoin ? await this.#startTask(nameLinks(cluster, links)) : undefined
    return { task, earlierMembers: cluster.members, lostStorages, warnings }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#hostClient?.close()
  }

  /** Throws if the cluster's root account has a second factor, since the host logs in with only a password. */
  async #refuseSecondFactor(): Promise<void> {
    const { proxmox } = this.#context
    const hasSecondFactor = await bestEffort(proxmox.hasSecondFactor('root@pam'), 'with one, the login fails instead')
    if (hasSecondFactor) throw new UserError('root-second-factor', { ...this.#names, place: this.#names.cluster })
  }

  /**
   * Validates the host and chooses its link addresses.
   * @throws UserError if the host can't join
   */
  async #checkHost(cluster: TargetCluster): Promise<HostCheck> {
    const { payload, proxmox, translate } = this.#context
    const { host, lose } = payload
    const client = await this.#logInToHost()
    const facts = await readJoiningHost(client)

    const isAlreadyMember = facts.cluster === cluster.name && cluster.members.includes(host)
    if (isAlreadyMember) return {}

    refuseUnfitHost(facts, cluster, { name: host, lose })
    const seconds = await checkClockSkew({ name: host, proxmox: client }, { name: cluster.member, proxmox })

    const warnings: string[] = []
    if (facts.version !== cluster.version) {
      warnings.push(translate('otherVersion', { host, its: facts.version, theirs: cluster.version }))
    }
    if (seconds > maxClockDifferenceSeconds) warnings.push(translate('otherClock', { host, seconds }))

    const typedLinks = linkNames.map((name) => payload[name])
    const links = chooseLinks(facts, cluster, typedLinks)
    if (!lose) return { links, warnings }

    // The user has accepted losing the host's own storages. Note how to add each of them again.
    const hostOnlyStorages = (await client.storageConfig()).filter(({ storage }) => !cluster.storages.includes(storage))
    return { links, warnings, lostStorages: hostOnlyStorages.map((section) => describeLostStorage(host, section)) }
  }

  /** Rethrows the error. If the host's name is taken, it may be a reinstalled Ceph node, for which we add advice. */
  async #rethrowWithAdvice(error: unknown): Promise<never> {
    const isNameTaken = error instanceof UserError && error.code === 'join-name-taken'
    if (!isNameTaken) throw error

    const { host } = this.#names
    throw await explainRejoin(this.#context.proxmox, error, { node: host, nameOrAddress: host })
  }

  /** Tells the host to join. Returns `undefined` if it turns out to be joining already. */
  async #startTask(links: Links): Promise<JoinTask | undefined> {
    const { job, step, addCardFields, expectChanges, translate } = this.#context
    const { host, member } = this.#names

    const password = await readRootPassword(this.#context, 'password', { host: member, cluster: job.cluster })
    const { hostname, fingerprint } = await step.run('password', () => this.#readMember(password))
    await addCardFields([asDetail({ name: translate('links'), value: describeLinks(links) })])

    const client = await this.#logInUnlessJoining()
    if (!client) return undefined

    // Announce the membership change, so that it doesn't raise an alert.
    await expectChanges(membershipChanges(host), { forMs: membershipTimeoutMs })
    const upid = await step.startTask('join', {
      node: host,
      types: ['clusterjoin'],
      by: client,
      send: () => client.joinCluster({ hostname, fingerprint, password, links }),
    })
    return { upid, client }
  }

  /**
   * Returns the address and certificate fingerprint of the member that the host will connect to. Logging in to
   * the member also tests its password before the host relies on it.
   */
  async #readMember(password: Secret): Promise<{ hostname: string; fingerprint: string }> {
    const { root, job } = this.#context
    const client = await logInAsRoot(root, { host: this.#names.member, cluster: job.cluster }, password, this.#names)

    try {
      const { members } = await client.clusterStatus()
      const node = members.find(({ local }) => local)?.name ?? this.#names.member

      const info = await readJoinInfo(client, node)
      const member = info?.members.find(({ name }) => name === node)
      const hostname = member?.address ?? member?.links[0]
      if (!member?.fingerprint || hostname === undefined) throw new UserError('no-own-cluster', { node })

      return { hostname, fingerprint: member.fingerprint }
    } finally {
      await client.close()
    }
  }

  /** Logs in on first use, because a resumed job skips its finished steps and may only need the client later. */
  async #logInToHost(): Promise<RootClient> {
    if (this.#hostClient) return this.#hostClient

    const login = { host: this.#names.host }
    const password = await readRootPassword(this.#context, 'host', login)
    this.#hostClient = await logInAsRoot(this.#context.root, login, password, this.#names)
    return this.#hostClient
  }

  /** Logs in to the host. Returns `undefined` if that fails during a join, in which a host rejects every password. */
  async #logInUnlessJoining(): Promise<RootClient | undefined> {
    try {
      return await this.#logInToHost()
    } catch (error) {
      if (await this.#isInCorosync()) return undefined
      throw error
    }
  }

  async #isInCorosync(): Promise<boolean> {
    const membership = await readMembership(this.#context.proxmox, this.#names.host)
    return membership?.listed === true
  }
}
