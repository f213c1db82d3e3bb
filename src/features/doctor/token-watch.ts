/**
 * Tests Quorum's own Proxmox API tokens, and tells the channels once when one stops working and once when it works
 * again.
 *
 * Without this test, a broken token `act` could go unnoticed until somebody orders a change, which may be the shutdown
 * in a power cut. A token may be limited to some guests or commands on purpose, so only a few privileges count here;
 * `doctor` lists the rest.
 *
 * A message goes into the outbox before the new state is stored, under a key made from the old state's change count.
 * After a crash in between, the same change is found again and yields the same key, so it is posted once.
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
  /** Passes the time before a change is tested again. While pmxcfs restarts, a node refuses good tokens for some seconds. */
  wait(): Promise<void>
}

type WatchedToken = TokenFault['kind']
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

const essentialPermissions: Record<WatchedToken, readonly Permission[]> = {
  read: [readPermissions.cluster, readPermissions.guests],
  act: [readPermissions.guests, { path: '/vms/{vmid}', privileges: ['VM.PowerMgmt'] }],
}

/** Costs one request for each token that works. A cluster that does not answer changes nothing. */
export async function checkTokens(watch: TokenWatch): Promise<'changed' | 'unchanged'> {
  let result: 'changed' | 'unchanged' = 'unchanged'
  for (const kind of ['act', 'read'] as const) {
    const { faults } = await watch.services.health.tokens(watch.cluster)
    const storedVerdict = faults.find((fault) => fault.kind === kind) ?? 'works'
    const verdict = await testToken(kind, watch)
    if (verdict === 'unknown' || toComparisonKey(verdict) === toComparisonKey(storedVerdict)) continue

    await watch.wait()
    if (toComparisonKey(await testToken(kind, watch)) !== toComparisonKey(verdict)) continue

    await recordChange(kind, verdict === 'works' ? verdict : await addGrantLines(verdict, watch), watch)
    result = 'changed'
  }
  return result
}

const toComparisonKey = (verdict: Verdict): string =>
  typeof verdict === 'string' ? verdict : `${verdict.token} ${verdict.lacks?.privileges.join() ?? 'refused'}`

async function testToken(kind: WatchedToken, watch: TokenWatch): Promise<Verdict> {
  const client = watch.clients[kind]
  const token = tokenIdOf(client)
  try {
    const missing = findMissing(kind, await client.permissions(), watch)
    const privileges = [...new Set(missing.flatMap((requirement) => requirement.privileges))].sort()
    return privileges.length === 0 ? 'works' : { kind, token, lacks: { privileges, grantLines: [] } }
  } catch (error) {
    return error instanceof PveError && error.status === 401 ? { kind, token } : 'unknown'
  }
}

/** With a UPS rule, the acting token must be able to shut down every guest and node. */
function findMissing(
  kind: WatchedToken,
  permissions: TokenRights['permissions'],
  { services, cluster }: TokenWatch,
): Missing[] {
  const mustShutDown = kind === 'act' && services.power.findUpsRule(cluster) !== undefined
  const requiredPermissions = [...essentialPermissions[kind]]
  if (mustShutDown) requiredPermissions.push(...(services.catalogue.worker('cluster-shutdown')?.permissions ?? []))

  return requiredPermissions.flatMap((permission) => {
    if ('rootOnly' in permission || permission.since !== undefined) return []

    const privileges = permission.privileges.filter((privilege) => {
      const reach = getPrivilegeCoverage(permissions, permission.path, privilege)
      return mustShutDown ? reach !== 'everywhere' : reach === 'nowhere'
    })
    return privileges.length > 0 ? { path: permission.path, privileges } : []
  })
}

async function addGrantLines(fault: TokenFault, watch: TokenWatch): Promise<TokenFault> {
  const { kind, lacks } = fault
  if (!lacks) return fault

  const client = watch.clients[kind]
  const [rights, { major }] = await Promise.all([readTokenRights(client, () => undefined), client.version()])
  if ('trouble' in rights) throw new Error(rights.raw)

  const all = listAllPrivileges(watch.services.catalogue, kind, major)
  const lines = findMissing(kind, rights.permissions, watch).flatMap((missing) =>
    grantLines(rights, missing, kind, all),
  )
  return { ...fault, lacks: { ...lacks, grantLines: [...new Set(lines)] } }
}

/** Posts the change, unless an incident reports it or the channels already know of a fault, and then stores it. */
async function recordChange(kind: WatchedToken, verdict: TokenFault | 'works', watch: TokenWatch): Promise<void> {
  const { cluster, services, channels } = watch
  const before = await services.health.tokens(cluster)
  const wasPosted = before.faults.some((fault) => fault.kind === kind && fault.isPosted)
  const isPosted = verdict !== 'works' && (wasPosted || !(await isReportedByIncident(verdict, watch)))

  for (const { target, language } of isPosted === wasPosted ? [] : channels) {
    const key = `token-${services.hash([cluster, target, kind, before.changeCount])}`
    const message = buildTokenCard(verdict, { kind, cluster }, language)
    await services.outbox.put({ key, target, language, cluster, message, order: CardStage.final })
  }

  const faults = before.faults.filter((fault) => fault.kind !== kind)
  if (verdict !== 'works') faults.push({ ...verdict, isPosted })
  await services.health.saveTokens(cluster, { faults, changeCount: before.changeCount + 1 })
}

/** The watcher opens an incident when its token cannot read the cluster at all, unless it has one for silent nodes already. */
async function isReportedByIncident({ kind, lacks }: TokenFault, { services, cluster }: TokenWatch): Promise<boolean> {
  const blindsWatcher = kind === 'read' && (!lacks || lacks.privileges.includes('Sys.Audit'))
  if (!blindsWatcher) return false

  const incidents = await services.incidents.list({ cluster, live: true, limit: 50 })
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
