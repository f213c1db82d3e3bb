/**
 * Tests Quorum's own Proxmox API tokens, `read` (for reading) and `act` (for changes). Posts one chat message when a
 * token stops working, and one when it works again.
 *
 * Without this test, a broken `act` token could go unnoticed until the next change, which might be the emergency
 * shutdown during a power cut. An admin may have limited a token to some guests or commands on purpose, so we only
 * require a few essential privileges. `doctor`, Quorum's self-test, reports the rest.
 *
 * A crash doesn't cause a lost or duplicate message. We queue the message in the outbox before we store the new state,
 * under a key derived from the old state's `changeCount`. If we crash in between, the next test finds the same change
 * and uses the same key.
 */
import { getPrivilegeCoverage, readTokenRights, type TokenRights, tokenIdOf } from '../../cluster/access/rights.ts'
import { describeTokenFault, type TokenFault } from '../../cluster/access/token-faults.ts'
import { CardStage } from '../../core/cards/outbox.ts'
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import { type Permission, readPermissions } from '../../core/permissions.ts'
import type { DispatchServices } from '../../orders/events.ts'
import { PveError } from '../../proxmox/errors/errors.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import { listAllPrivileges } from '../../syntax/command-permissions.ts'
import type { Channel } from '../health/announce.ts'
import { hasProblem, newestEvent } from '../incidents/outage.ts'
import { grantLines, type Missing } from './grant.ts'

export interface TokenWatch {
  cluster: string
  services: Pick<DispatchServices, 'health' | 'outbox' | 'hash' | 'catalogue' | 'power' | 'incidents'>
  clients: Record<WatchedToken, Proxmox>
  channels: readonly Pick<Channel, 'target' | 'language'>[]
  /**
   * Waits before a changed result is tested again. While pmxcfs (Proxmox's cluster file system) restarts, a node
   * rejects valid tokens for a few seconds.
   */
  wait(): Promise<void>
}

type WatchedToken = TokenFault['kind']
/** The result of testing a token. `unknown` means that the request failed with an error other than HTTP 401. */
type Verdict = TokenFault | 'works' | 'unknown'

const en = {
  fails: 'The token "{kind}" of cluster {cluster} does not work',
  works: 'The token "{kind}" of cluster {cluster} works again',
} as const
const titles = defineTexts({
  en,
  es: {
    fails: 'El token «{kind}» del clúster {cluster} no funciona',
    works: 'El token «{kind}» del clúster {cluster} vuelve a funcionar',
  },
})

/** `read` must be able to see the cluster and its guests, and `act` to see guests and start or stop them. */
const essentialPermissions: Record<WatchedToken, readonly Permission[]> = {
  read: [readPermissions.cluster, readPermissions.guests],
  act: [readPermissions.guests, { path: '/vms/{vmid}', privileges: ['VM.PowerMgmt'] }],
}

/**
 * Tests both tokens, and records and announces any change that a second test confirms. Makes one request per token if
 * nothing has changed. If the cluster doesn't respond, the stored state is kept.
 */
export async function checkTokens(watch: TokenWatch): Promise<'changed' | 'unchanged'> {
  let result: 'changed' | 'unchanged' = 'unchanged'
  for (const kind of ['act', 'read'] as const) {
    const { faults } = await watch.services.health.tokens(watch.cluster)
    const storedVerdict = faults.find((fault) => fault.kind === kind) ?? 'works'
    const verdict = await testToken(kind, watch)
    if (verdict === 'unknown' || toComparisonKey(verdict) === toComparisonKey(storedVerdict)) continue

    // The result differs from the stored one. Test again after a pause, and only record it if both tests agree.
    await watch.wait()
    if (toComparisonKey(await testToken(kind, watch)) !== toComparisonKey(verdict)) continue

    await recordChange(kind, verdict === 'works' ? verdict : await addGrantLines(verdict, watch), watch)
    result = 'changed'
  }
  return result
}

/** Returns a string that is equal for equivalent verdicts, ignoring details such as the suggested commands. */
const toComparisonKey = (verdict: Verdict): string =>
  typeof verdict === 'string' ? verdict : `${verdict.token} ${verdict.lacks?.privileges.join() ?? 'refused'}`

async function testToken(kind: WatchedToken, watch: TokenWatch): Promise<Verdict> {
  const client = watch.clients[kind]
  const token = tokenIdOf(client)
  try {
    const missing = findMissing(kind, await client.permissions(), watch)
    const privileges = [...new Set(missing.flatMap((requirement) => requirement.privileges))].sort()
    // The grant commands take more requests, so `addGrantLines` only fills them in once the fault is confirmed.
    return privileges.length === 0 ? 'works' : { kind, token, lacks: { privileges, grantLines: [] } }
  } catch (error) {
    return error instanceof PveError && error.status === 401 ? { kind, token } : 'unknown'
  }
}

/**
 * Returns the required privileges that the token is missing. Normally it's enough to have a privilege on some guests,
 * but if an automatic UPS shutdown is configured, `act` must be able to shut down every guest and node.
 */
function findMissing(
  kind: WatchedToken,
  permissions: TokenRights['permissions'],
  { services, cluster }: TokenWatch,
): Missing[] {
  const mustShutDown = kind === 'act' && services.power.findUpsRule(cluster) !== undefined
  const requiredPermissions = [...essentialPermissions[kind]]
  if (mustShutDown) requiredPermissions.push(...(services.catalogue.worker('cluster-shutdown')?.permissions ?? []))

  return requiredPermissions.flatMap((permission) => {
    // Skip permissions that no token can have, and those that only exist in newer versions of Proxmox.
    if ('rootOnly' in permission || permission.since !== undefined) return []

    const privileges = permission.privileges.filter((privilege) => {
      const coverage = getPrivilegeCoverage(permissions, permission.path, privilege)
      return mustShutDown ? coverage !== 'everywhere' : coverage === 'nowhere'
    })
    return privileges.length > 0 ? { path: permission.path, privileges } : []
  })
}

/** Adds the `pveum` commands that grant the missing privileges. A token that was rejected outright doesn't get any. */
async function addGrantLines(fault: TokenFault, watch: TokenWatch): Promise<TokenFault> {
  const { kind, lacks } = fault
  if (!lacks) return fault

  const client = watch.clients[kind]
  // The callback only classifies a failed request, and any failure is thrown here.
  const [rights, { major }] = await Promise.all([readTokenRights(client, () => undefined), client.version()])
  if ('trouble' in rights) throw new Error(rights.raw)

  const allPrivileges = listAllPrivileges(watch.services.catalogue, kind, major)
  const lines = findMissing(kind, rights.permissions, watch).flatMap((missing) =>
    grantLines(rights, missing, kind, allPrivileges),
  )
  return { ...fault, lacks: { ...lacks, grantLines: [...new Set(lines)] } }
}

/**
 * Announces the token's new state in the channels, and then stores it. A fault isn't posted if an incident reports it
 * or an earlier fault has already been posted. A recovery is only posted if the fault was.
 */
async function recordChange(kind: WatchedToken, verdict: TokenFault | 'works', watch: TokenWatch): Promise<void> {
  const { cluster, services, channels } = watch
  const previousState = await services.health.tokens(cluster)
  const wasPosted = previousState.faults.some((fault) => fault.kind === kind && fault.isPosted)
  const isPosted = verdict !== 'works' && (wasPosted || !(await isReportedByIncident(verdict, watch)))

  // `isPosted` means that the channels have been told the token is broken, so they only get a message when it flips.
  for (const { target, language } of isPosted === wasPosted ? [] : channels) {
    const key = `token-${services.hash([cluster, target, kind, previousState.changeCount])}`
    const message = buildTokenCard(verdict, { kind, cluster }, language)
    await services.outbox.put({ key, target, language, cluster, message, stage: CardStage.final })
  }

  const faults = previousState.faults.filter((fault) => fault.kind !== kind)
  if (verdict !== 'works') faults.push({ ...verdict, isPosted })
  await services.health.saveTokens(cluster, { faults, changeCount: previousState.changeCount + 1 })
}

/**
 * Returns whether the cluster watcher reports this fault as an incident, which it does when the `read` token can't read
 * the cluster at all. The exception is when it already has an open incident for nodes that don't respond.
 */
async function isReportedByIncident({ kind, lacks }: TokenFault, { services, cluster }: TokenWatch): Promise<boolean> {
  const preventsWatching = kind === 'read' && (!lacks || lacks.privileges.includes('Sys.Audit'))
  if (!preventsWatching) return false

  const incidents = await services.incidents.list({ cluster, live: true })
  // `unseen` means that the watcher can't read the cluster. The event has no `cause` if the nodes just don't respond.
  const outage = incidents.find((incident) => hasProblem(incident, 'unseen'))
  return !outage || newestEvent(outage, 'cluster.unseen')?.cause !== undefined
}

function buildTokenCard(
  verdict: TokenFault | 'works',
  about: { kind: WatchedToken; cluster: string },
  language: Language,
): Message {
  if (verdict === 'works') return { title: interpolate(titles[language].works, about), state: 'ok' }
  return {
    title: interpolate(titles[language].fails, about),
    state: 'failed',
    text: describeTokenFault(verdict, language),
  }
}
