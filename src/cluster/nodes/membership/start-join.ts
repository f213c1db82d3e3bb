import { Refused } from '../../../core/errors.ts'
import { membershipChanges, membershipWithinMs } from '../../../core/expected.ts'
import type { RunContext } from '../../../core/worker.ts'
import { logInAsRoot, type RootClient, readRootPassword } from '../root-login.ts'
import { readJoiningHost, readMembership, refuseOtherClock } from './join-facts.ts'
import { chooseLinks, nameLinks, refuseUnfitHost, type TargetCluster } from './join-rules.ts'
import { describeLinks, type Links, linkNames } from './links.ts'

export type JoinContext = RunContext<
  Links & { host: string; lose: boolean },
  {
    done: string
    steps: Record<'cluster' | 'host' | 'password' | 'join' | 'vote' | 'complete' | 'repair' | 'repaired', string>
    words: Record<'fingerprint' | 'links', string>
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
 * Checks whether the host can join, then starts the join. Undefined when an earlier attempt has already added the host.
 * @throws Refused if it cannot join; nothing was changed then
 */
export async function startJoin(
  context: JoinContext,
  cluster: TargetCluster,
  names: JoinNames,
): Promise<JoinTask | undefined> {
  const { payload, proxmox, root, job, step, effect, shows, say } = context
  const { host } = payload
  const isListed = async () => (await readMembership(proxmox, host))?.listed === true
  let client: RootClient | undefined
  const logIn = async (): Promise<RootClient> => {
    client ??= await logInAsRoot(root, { host }, await readRootPassword(context, 'host', { host }), names)
    return client
  }
  try {
    // If this cannot be read, the login fails instead.
    if (await proxmox.hasSecondFactor('root@pam').catch(() => false)) {
      throw new Refused('root-second-factor', { ...names, place: cluster.name })
    }
    const checked = await step('host', async () => ({ links: await checkHost(context, cluster, await logIn()) }))
    if (checked.links === null || (await isListed())) return undefined
    const links = nameLinks(cluster, checked.links)
    const place = { host: cluster.member, cluster: job.cluster }
    const password = await readRootPassword(context, 'password', place)
    const member = await step('password', async () => {
      const memberClient = await logInAsRoot(root, place, password, names)
      return readMember(memberClient, cluster.member).finally(() => memberClient.close())
    })
    await shows([
      { name: say('links'), value: describeLinks(links) },
      { name: say('fingerprint', { node: member.node }), value: member.fingerprint },
    ])
    const by = await logIn().catch(async (error) => {
      // While a host joins, it refuses every password.
      if (await isListed()) return undefined
      throw error
    })
    if (!by) return undefined
    await context.expectChanges(membershipChanges(host), { forMs: membershipWithinMs })
    const { hostname, fingerprint } = member
    const send = () => by.joinCluster({ hostname, fingerprint, password, links })
    return { upid: await effect('join', { node: host, types: ['clusterjoin'], by, send }), client: by }
  } catch (error) {
    await client?.close()
    throw error
  }
}

/**
 * The host's addresses for the links; null if it is a member already that was offline.
 * @throws Refused if it cannot join
 */
async function checkHost(
  { payload, proxmox }: JoinContext,
  cluster: TargetCluster,
  client: RootClient,
): Promise<string[] | null> {
  const { host, lose } = payload
  const facts = await readJoiningHost(client)
  if (facts.cluster === cluster.name && cluster.members.includes(host)) return null
  refuseUnfitHost(facts, cluster, { name: host, lose })
  await refuseOtherClock({ name: host, proxmox: client }, { name: cluster.member, proxmox })
  return chooseLinks(
    facts,
    cluster,
    linkNames.map((name) => payload[name]),
  )
}

/** The address and fingerprint of the member that the host will contact. */
async function readMember(client: RootClient, name: string) {
  const { members } = await client.clusterStatus()
  const node = members.find(({ local }) => local)?.name ?? name
  const entry = (await client.joinInfo(node))?.members.find((one) => one.name === node)
  const hostname = entry?.address ?? entry?.links[0]
  if (!entry?.fingerprint || hostname === undefined) throw new Refused('no-own-cluster', { node })
  return { node, hostname, fingerprint: entry.fingerprint }
}
