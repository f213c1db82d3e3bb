/**
 * Finds the HA groups whose recovery hasn't been tested recently by a drill (a node failure caused on purpose), and
 * builds the chat message that lists them.
 *
 * Guests are grouped by their HA group or affinity rule, and the guests without either form one more group. A guest's
 * "proof" is the latest drill in which it moved to another node as predicted. A group is only as up to date as its
 * oldest proof, so adding one untested guest makes the whole group overdue.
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

/** The latest drill in which a guest recovered as predicted. `at` is in seconds on Proxmox's clock. */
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

/** An HA group or rule, and when it was tested. `name` is undefined for the HA-managed guests that aren't in any. */
export interface ProvenGroup {
  name?: string
  guests: ProvenGuest[]
  /** The oldest proof among the group's guests, or `undefined` if one of them has never been tested. */
  proof: Proof | undefined
  overdue: boolean
}

type HaState = Omit<HaConfiguration, 'managed'> & {
  managed: readonly { sid: string; state: string; group?: string }[]
  guests: readonly { vmid: number; name: string; node: string }[]
}

/**
 * Returns when each HA group was last tested, and whether it is overdue. Only guests in the HA state `started` are
 * included, and a drill in which a guest stayed on its node doesn't count.
 */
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
  // The guests without a rule form a last group that has no `name`.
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

/** Why a drill on a node would be rejected. `hostsQuorum` means that the Quorum bot or its Redis runs there. */
type Obstacle = 'losesQuorum' | 'votesUnknown' | 'hostsQuorum'

/** Returns the nodes for which we shouldn't suggest a drill, each with the reason. */
export async function readObstacles(
  proxmox: ProxmoxPort,
  sources: OwnPlaceSources,
  { cluster, signal }: { cluster: string; signal: AbortSignal },
): Promise<ReadonlyMap<string, Obstacle>> {
  const [status, { guests }] = await Promise.all([proxmox.clusterStatus({ signal }), proxmox.resources({ signal })])
  const [voters, botLocation] = await Promise.all([
    readVotersOf(status, proxmox, { signal }),
    locateQuorum(sources, cluster, { members: status.members, guests }),
  ])

  const obstacles = new Map<string, Obstacle>()
  for (const { name } of status.members) {
    const outcome = predictQuorum(name, voters)
    if (outcome !== 'kept') obstacles.set(name, outcome === 'lost' ? 'losesQuorum' : 'votesUnknown')
    else if (listOwnParts(botLocation, name).length > 0) obstacles.set(name, 'hostsQuorum')
  }
  return obstacles
}

const maxRows = 20

/** Builds the chat message that lists the overdue groups and suggests a node for the next drill. */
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

  // Suggest the node of an overdue guest on which a drill is possible. If there is none, explain the first node's
  // obstacle.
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

/** Describes when and how a group was last tested, or which of its guests have never been tested. */
export function describeProof({ guests, proof }: ProvenGroup, { strings, language, tz }: ReportContext): string {
  if (proof) {
    const kind = strings.ha.impact.kinds[proof.kind as DrillKind]
    return `${timestampMarkup(proof.at * 1000, { language, tz })}, ${kind} (${proof.drill})`
  }
  const untested = guests.filter((guest) => guest.proof === undefined).map(({ name }) => name)
  return interpolate(strings.ha.drill.overdue.never, { guests: untested.join(', ') })
}
