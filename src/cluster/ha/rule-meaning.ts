/**
 * Guards the affinity rules that an edit could change by accident, and words them for the cards that list rules.
 *
 * Quorum's commands name the nodes that guests should run on. A rule made with "Avoid Nodes" in Proxmox lists the
 * opposite, so its guests and its strictness can be changed here, but not its nodes. A rule with a key that Quorum does
 * not know may mean anything, so it is only ever deleted, and only on request.
 */
import { UserError } from '../../core/errors.ts'
import { interpolate } from '../../core/language.ts'
import type { Field } from '../../core/message.ts'
import type { Strings } from '../../core/ports.ts'
import type { HaRule, RankedNode } from '../../proxmox/port.ts'
import { formatRankedNodes } from './affinity.ts'
import type { HaChange } from './changes.ts'

/** @throws UserError `ha-unknown-keys` if the rule has any */
export function refuseUnknownKeys(rule: string, unknownKeys: readonly string[] = []): void {
  if (unknownKeys.length > 0) throw new UserError('ha-unknown-keys', { rule, keys: unknownKeys.join(', ') })
}

/** Creates the refusal of a command that would give a list of preferred nodes to a rule that avoids its nodes. */
export const avoidsNodesError = (rule: string, nodes: readonly RankedNode[]): UserError =>
  new UserError('ha-avoids-nodes', { rule, nodes: formatRankedNodes(nodes, ', ') })

/**
 * @throws UserError `ha-unknown-keys` or `ha-avoids-nodes` if a change would rewrite a rule without keeping its meaning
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

/** Words what a node affinity does: `prefers pve1:2 pve2:1`, `only on pve1`, `avoids pve3` or `never on pve3`. */
export function describeNodeEffect({ nodes, strict, avoidsNodes }: NodeList, { ha }: Strings): string {
  const { loose, strictly } = avoidsNodes ? ha.effects.avoiding : ha.effects.preferring
  return interpolate(strict ? strictly : loose, { nodes: formatRankedNodes(nodes, ' ') })
}

/** Builds a warning for each rule that has keys that Quorum does not know. */
export function warnOfUnknownKeys(rules: readonly HaRule[], { ha, common }: Strings): Field[] {
  return rules
    .filter(({ unknownKeys }) => unknownKeys.length > 0)
    .map(({ rule, unknownKeys }) => ({
      name: common.warning,
      value: interpolate(ha.warnings.unknownKeys, { rule, keys: unknownKeys.join(', ') }),
    }))
}
