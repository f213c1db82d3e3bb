/**
 * Keeps Quorum's commands from accidentally changing the meaning of an HA affinity rule that was created in Proxmox,
 * and formats rules for display. Two kinds of rule need protection:
 *
 * - A rule created with "Avoid Nodes" lists the nodes that guests should stay off, while our commands list the nodes to
 *   run on. We can change its guests and strictness, but not its nodes.
 * - A rule with a key that Quorum doesn't recognize could mean anything. We never edit it, and only delete it if the
 *   user asks for that.
 */
import { UserError } from '../../core/errors.ts'
import { interpolate } from '../../core/language.ts'
import type { Field } from '../../core/message.ts'
import type { Strings } from '../../core/ports.ts'
import type { HaRule, RankedNode } from '../../proxmox/port.ts'
import { formatRankedNodes } from './affinity.ts'
import type { HaChange } from './changes.ts'

/**
 * Throws if the rule has keys that Quorum doesn't recognize.
 * @throws UserError `ha-unknown-keys`
 */
export function refuseUnknownKeys(rule: string, unknownKeys: readonly string[] = []): void {
  if (unknownKeys.length > 0) throw new UserError('ha-unknown-keys', { rule, keys: unknownKeys.join(', ') })
}

/** Creates the error for a command that would set preferred nodes on a rule that lists nodes to avoid. */
export const avoidsNodesError = (rule: string, nodes: readonly RankedNode[]): UserError =>
  new UserError('ha-avoids-nodes', { rule, nodes: formatRankedNodes(nodes, ', ') })

/**
 * Throws if a change would edit a rule with unrecognized keys, or turn a rule's avoided nodes into preferred ones.
 * @throws UserError `ha-unknown-keys`, `ha-avoids-nodes`
 */
export function refuseLossOfMeaning(changes: readonly HaChange[]): void {
  for (const { what, id, was, to } of changes) {
    if (what !== 'rule' || !was || !to) continue

    refuseUnknownKeys(id, was.unknownKeys)
    if (was.avoidsNodes && !to.avoidsNodes) throw avoidsNodesError(id, was.nodes)
  }
}

interface NodeList {
  nodes: readonly RankedNode[]
  strict: boolean
  avoidsNodes?: boolean | undefined
}

/** Describes a node affinity, as in `prefers pve1:2 pve2:1`, `only on pve1`, `avoids pve3` or `never on pve3`. */
export function describeNodeEffect({ nodes, strict, avoidsNodes }: NodeList, { ha }: Strings): string {
  const { loose, strictly } = avoidsNodes ? ha.effects.avoiding : ha.effects.preferring
  return interpolate(strict ? strictly : loose, { nodes: formatRankedNodes(nodes, ' ') })
}

/** Builds a warning for each rule that has keys that Quorum doesn't recognize. */
export function warnOfUnknownKeys(rules: readonly HaRule[], { ha, common }: Strings): Field[] {
  return rules
    .filter(({ unknownKeys }) => unknownKeys.length > 0)
    .map(({ rule, unknownKeys }) => ({
      name: common.warning,
      value: interpolate(ha.warnings.unknownKeys, { rule, keys: unknownKeys.join(', ') }),
    }))
}
