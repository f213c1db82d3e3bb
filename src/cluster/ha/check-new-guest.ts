/**
 * Checks a guest that is about to be put under high availability (HA), either by `ha add` or by joining a group.
 *
 * Proxmox also accepts guests that can't start on any other node, for example because a disk is on local storage.
 * Without this check, the user would only find out when the guest's node fails.
 */
import type { CommandStrings, PlanContext } from '../../core/command.ts'
import { refuseAll, UserError } from '../../core/errors.ts'
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import type { GuestFacts } from '../guests/guest.ts'
import { type HaSnapshot, refuseFirst } from '../guests/ha-state.ts'
import { wordBlocker } from '../guests/site-advice.ts'
import { findStartBlockers, replicasOf } from '../guests/start-blockers.ts'
import type { StartFacts } from '../guests/start-facts.ts'
import { isOwnGuest } from '../hosts/own-place.ts'
import { survivesOneFailure } from '../hosts/quorum.ts'
import { allowedNodes, toAffinities } from './affinity.ts'
import { applyChanges, type HaChange } from './changes.ts'
import { moveWarnings } from './config-plan.ts'
import { chooseOwnGroupName, formatRestriction, listFitNodes } from './failover/restricted-group.ts'
import type { NodeGroup } from './groups.ts'
import { describeRisk, readGuestStorageRisks } from './storage-risks.ts'

const texts = defineTexts({
  en: {
    replica: 'If its node fails, it starts from a replica ({nodes}) and loses what was written since the last sync.',
    starts: 'HA starts it and keeps it running.',
    tooFewNodes:
      'The cluster has only {count} nodes. HA needs three, or two and a connected QDevice, so that quorum survives the failure of one.',
  },
  es: {
    replica: 'Si falla su nodo, inicia desde una réplica ({nodes}) y pierde lo escrito desde la última sincronización.',
    starts: 'HA hace el inicio y mantiene el guest en ejecución.',
    tooFewNodes:
      'El clúster solo tiene {count} nodos. HA necesita tres, o dos y un QDevice conectado, para que el quórum resista la falla de uno.',
  },
})

type Context = Pick<
  PlanContext<unknown, CommandStrings>,
  'proxmox' | 'cluster' | 'strings' | 'services' | 'caller' | 'signal'
>

interface CheckOptions {
  snapshot: HaSnapshot
  changes: readonly HaChange[]
  startFacts: StartFacts
  failback: boolean
  /** If true, problems that prevent a start on other nodes produce warnings instead of errors. */
  anyway?: boolean | undefined
  /** The group that the command saves, if any. A refusal then suggests restricting that one instead of a new group. */
  savedGroup?: NodeGroup
}

export function warnOfTooFewNodes(
  { nodes }: HaSnapshot,
  voters: Parameters<typeof survivesOneFailure>[0],
  language: Language,
): string[] {
  const isTooSmall = nodes.length < 3 && !survivesOneFailure(voters)
  return isTooSmall ? [interpolate(texts[language].tooFewNodes, { count: nodes.length })] : []
}

/**
 * Returns the warnings about putting this guest under HA.
 * @throws UserError if the guest couldn't start on one of the other nodes that HA may choose for it
 */
export async function checkNewGuest(
  { proxmox, cluster, strings, services, caller, signal }: Context,
  facts: GuestFacts,
  { snapshot, changes, startFacts, failback, anyway, savedGroup }: CheckOptions,
): Promise<string[]> {
  const { guest, sid, config } = facts
  const { name, vmid, node } = guest

  const nodeNames = snapshot.nodes.map((member) => member.name)
  const targets = allowedNodes(applyChanges(snapshot, changes).affinities, sid, nodeNames)
  // Find what would prevent a start on those nodes. `wordBlocker` adapts the advice to this cluster's storage.
  const blockers = findStartBlockers(guest, config, startFacts, targets).map((blocker) => {
    const values = { ...wordBlocker(blocker, facts), ...blocker.values, name, guest: vmid }
    // `textCode` selects another message, here to say that Proxmox was too slow, without changing the error code.
    if (blocker.isLate) return { code: blocker.code, values: { ...values, textCode: 'ha-start-late' } }
    return { code: blocker.code, values }
  })
  // A template can't start anywhere, so reject it even with `anyway`.
  refuseFirst(blockers.filter(({ code }) => code === 'ha-template'))
  // Report all problems together, so that the user doesn't fix one only to be rejected for the next.
  const problems = blockers.map(({ code, values }) => interpolate(strings.errors[code].says, values))
  const fitNodes = listFitNodes(findStartBlockers(guest, config, startFacts, nodeNames), nodeNames)
  const [firstBlocker] = blockers
  if (firstBlocker && !anyway && fitNodes.length > 1) {
    const values = { ...firstBlocker.values, problems: problems.join(' ') }
    if (!savedGroup) {
      const group = chooseOwnGroupName(toAffinities(snapshot), vmid, await services.drafts.list(cluster))
      const restriction = formatRestriction(fitNodes)
      throw UserError.unchecked(firstBlocker.code, { ...values, group, restriction, textCode: 'ha-some-nodes' })
    }
    const hasOnlyFitNodes = !savedGroup.avoidsNodes && savedGroup.nodes.every(({ node }) => fitNodes.includes(node))
    if (hasOnlyFitNodes) throw UserError.unchecked(firstBlocker.code, { ...values, textCode: 'ha-not-restricted' })
  }
  if (!anyway) refuseAll(blockers.map(({ code, values }) => UserError.unchecked(code, values)))

  // Everything else is only a warning, as are the blockers if the user passed `anyway`.
  const replicaNodes = replicasOf(vmid, config, startFacts).map((replica) => replica.node)
  const risks = await readGuestStorageRisks(proxmox, { facts, storages: startFacts.storages, targets }, signal)

  const warnings = [...problems]
  if (isOwnGuest(services.power.findOwnPlace(cluster), vmid)) warnings.push(strings.ha.impact.ownGuest)
  if (replicaNodes.length > 0)
    warnings.push(interpolate(texts[caller.language].replica, { nodes: replicaNodes.join(', ') }))
  for (const risk of risks) warnings.push(describeRisk(risk, strings))

  return [...warnings, ...moveWarnings(snapshot, changes, { sid, node, failback }, strings)]
}

/** Returns a warning if these changes make HA start the stopped guest. */
export function warnOfStart({ sid, state }: GuestFacts, changes: readonly HaChange[], language: Language): string[] {
  const isAdded = changes.some(
    ({ what, id, was, to }) => what === 'resource' && id === sid && !was && to?.state === 'started',
  )
  return isAdded && state.status === 'stopped' ? [texts[language].starts] : []
}

/**
 * Merges the warnings of several guests, so that each appears once, as in `web1, web2: It is stopped: HA starts it.`
 */
export function nameWarnings(guests: readonly GuestFacts[], warningsPerGuest: readonly string[][]): string[] {
  return [...new Set(warningsPerGuest.flat())].map((warning) => {
    const concerned = guests.filter((_, index) => warningsPerGuest[index]?.includes(warning))
    return `${concerned.map(({ guest }) => guest.name).join(', ')}: ${warning}`
  })
}
