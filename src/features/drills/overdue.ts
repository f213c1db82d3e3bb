/**
 * Finds the HA groups whose recovery no drill, a node failure caused on purpose, has proven lately.
 *
 * Guests are grouped by their HA group or affinity rule, and those without one form a last group. A guest is proven by
 * a drill in which it moved to another node as predicted. A group is as old as the oldest proof of its guests, so
 * adding one untested guest makes the whole group overdue.
 */
import { readHa } from '../../cluster/guests/ha-state.ts'
import { type HaConfiguration, toAffinities } from '../../cluster/ha/affinity.ts'
import type { DrillKind } from '../../cluster/ha/prediction/impact.ts'
import { predictQuorum } from '../../cluster/ha/prediction/quorum-outcome.ts'
import { listOwnParts, locateQuorum, type OwnPlaceSources } from '../../cluster/hosts/own-place.ts'
import { readVotersOf } from '../../cluster/hosts/voters.ts'
import { interpolate } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import type { ProxmoxPort } from '../../core/ports.ts'
import { timestampMarkup } from '../../core/time.ts'
import { isMoving } from './downtime.ts'
import type { Drills } from './drills.ts'
import type { DrillReport } from './report/report.ts'
import type { ReportContext } from './report/report-card.ts'

/** The last drill in which a guest recovered as predicted. `at`: seconds on Proxmox's clock. */
export interface Proof {
  at: number
  kind: string
  drill: string
}

interface ProvenGuest {
  sid: string
  name: string
  node: string
  proof: Proof | undefined
}

/** A HA group or rule. Without a name: the guests managed by HA that are in none. */
export interface ProvenGroup {
  name?: string
  guests: ProvenGuest[]
  /** The oldest proof of its guests, provided that each of them has one. */
  proof: Proof | undefined
  overdue: boolean
}

type HaState = Omit<HaConfiguration, 'managed'> & {
  managed: readonly { sid: string; state: string; group?: string }[]
  guests: readonly { vmid: number; name: string; node: string }[]
}

/** When each HA group was last tested by a drill. A guest that only stayed where it was counts as not tested. */
export function findProvenGroups(
  haState: HaState,
  reports: readonly DrillReport[],
  { nowSeconds, withinSeconds }: { nowSeconds: number; withinSeconds: number },
): ProvenGroup[] {
  const { nodeAffinities, resourceAffinities } = toAffinities(haState)
  const startedSids = haState.managed.filter(({ state }) => state === 'started').map(({ sid }) => sid)
  const rules = [...nodeAffinities, ...resourceAffinities].filter(({ disabled }) => !disabled)
  const withoutRule = startedSids.filter((sid) => !rules.some(({ sids }) => sids.includes(sid)))

  const proofs = findProofs(reports)
  const describeGuest = (sid: string): ProvenGuest => {
    const guest = haState.guests.find(({ vmid }) => sid.endsWith(`:${vmid}`))
    return { sid, name: guest?.name || sid, node: guest?.node ?? '', proof: proofs.get(sid) }
  }

  const namedGroups = rules.map(({ name, sids }) => ({ name, sids }))
  return [...namedGroups, { sids: withoutRule }].flatMap(({ sids, ...named }) => {
    const guests = sids.filter((sid) => startedSids.includes(sid)).map(describeGuest)
    if (guests.length === 0) return []

    const oldestFirst = guests.flatMap((guest) => guest.proof ?? []).sort((a, b) => a.at - b.at)
    const proof = oldestFirst.length === guests.length ? oldestFirst[0] : undefined
    const overdue = proof === undefined || nowSeconds - proof.at > withinSeconds
    return [{ ...named, guests, proof, overdue }]
  })
}

/** Reads the cluster's HA configuration and drill reports, and applies `findProvenGroups` to them. */
export async function readProvenGroups(
  proxmox: ProxmoxPort,
  drills: Pick<Drills, 'list' | 'proofMaxAgeMs'>,
  { cluster, signal, now = Date.now() }: { cluster: string; signal: AbortSignal; now?: number },
): Promise<ProvenGroup[]> {
  const [snapshot, reports] = await Promise.all([readHa(proxmox, signal), drills.list(cluster)])
  return findProvenGroups(snapshot, reports, { nowSeconds: now / 1000, withinSeconds: drills.proofMaxAgeMs / 1000 })
}

function findProofs(reports: readonly DrillReport[]): ReadonlyMap<string, Proof> {
  const proofs = new Map<string, Proof>()
  for (const { id, kind, startedAt, guests } of reports) {
    for (const { sid, verdict, predicted } of guests) {
      const hasRecovered = verdict === 'as-predicted' && isMoving(predicted)
      if (hasRecovered && startedAt > (proofs.get(sid)?.at ?? 0)) proofs.set(sid, { at: startedAt, kind, drill: id })
    }
  }
  return proofs
}

/** Why a drill on a node would be refused. */
type Obstacle = 'losesQuorum' | 'votesUnknown' | 'hostsQuorum'

/** Reads the nodes on which no drill should be suggested. */
export async function readObstacles(
  proxmox: ProxmoxPort,
  sources: OwnPlaceSources,
  { cluster, signal }: { cluster: string; signal: AbortSignal },
): Promise<ReadonlyMap<string, Obstacle>> {
  const [status, { guests }] = await Promise.all([proxmox.clusterStatus({ signal }), proxmox.resources({ signal })])
  const [voters, own] = await Promise.all([
    readVotersOf(status, proxmox, { signal }),
    locateQuorum(sources, cluster, { members: status.members, guests }),
  ])

  const obstacles = new Map<string, Obstacle>()
  for (const { name } of status.members) {
    const outcome = predictQuorum(name, voters)
    if (outcome !== 'kept') obstacles.set(name, outcome === 'lost' ? 'losesQuorum' : 'votesUnknown')
    else if (listOwnParts(own, name).length > 0) obstacles.set(name, 'hostsQuorum')
  }
  return obstacles
}

const maxRows = 20

/** The groups that no drill has tested for `maxAgeMs`, as a chat message. */
export function overdueCard(
  groups: readonly ProvenGroup[],
  maxAgeMs: number,
  context: ReportContext,
  obstacles: ReadonlyMap<string, Obstacle> = new Map(),
): Message {
  const days = maxAgeMs / (24 * 3600_000)
  const { labels, overdue: texts } = context.strings.ha.drill
  const overdue = groups.filter((group) => group.overdue)
  const [first] = overdue
  if (groups.length === 0) return { title: texts.nothingToTest, state: 'ok' }
  if (!first) return { title: interpolate(texts.none, { days }), state: 'ok' }

  const testable = overdue.flatMap(({ guests }) => guests).find(({ node }) => !obstacles.has(node))
  const { node } = testable ?? first.guests[0]!
  return {
    title: interpolate(overdue.length === 1 ? texts.one : texts.many, { count: overdue.length, days }),
    state: 'warning',
    text: interpolate(texts[obstacles.get(node) ?? 'next'], { node }),
    table: {
      columns: [texts.group, labels.guests, texts.tested],
      rows: overdue
        .slice(0, maxRows)
        .map((group) => [
          groupName(group, context),
          group.guests.map(({ name, sid }) => `${name} (${sid})`).join(', '),
          describeProof(group, context),
        ]),
    },
  }
}

export const groupName = ({ name }: ProvenGroup, { strings }: Pick<ReportContext, 'strings'>): string =>
  name ?? strings.ha.drill.overdue.noGroup

/** When and how a group was last tested, or which of its guests never were. */
export function describeProof({ guests, proof }: ProvenGroup, { strings, language, tz }: ReportContext): string {
  if (proof) {
    const kind = strings.ha.impact.kinds[proof.kind as DrillKind]
    return `${timestampMarkup(proof.at * 1000, { language, tz })}, ${kind} (${proof.drill})`
  }
  const untested = guests.filter((guest) => guest.proof === undefined).map(({ name }) => name)
  return interpolate(strings.ha.drill.overdue.never, { guests: untested.join(', ') })
}
