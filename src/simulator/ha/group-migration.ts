/**
 * Simulates how HA groups are converted to node affinity rules during the upgrade from Proxmox VE 8 to 9. Based on
 * `Groups.pm` and `Manager.pm` of pve-ha-manager 5.2.0.
 *
 * As long as groups exist, version 9 lists each group that has guests as a rule called `ha-group-NAME`. About once a
 * minute, the HA master checks whether all nodes are online and upgraded. If so, it stores those rules, moves the
 * `nofailback` option to the guests, and deletes all groups, including empty ones.
 */
import type { ConfigKeys } from '../model/guests.ts'
import type { HaConfig, HaRule } from '../model/ha.ts'
import { isOn } from './config.ts'
import type { HaEnvironment } from './environment.ts'
import { needsAgent } from './lrm.ts'

const ROUNDS_BEFORE_FIRST_TRY = 3
const ROUNDS_BETWEEN_TRIES = 6

/** Returns the stored rules plus a generated rule for each group that has guests. Doesn't change the configuration. */
export function withGroupsAsRules({ rules, groups, resources }: HaConfig): Map<string, HaRule> {
  const allRules = new Map(rules)
  for (const [group, { nodes = '', restricted, comment }] of groups) {
    const sids = [...resources.values()].filter(({ keys }) => keys.group === group).map(({ sid }) => sid)
    if (sids.length === 0) continue

    const rule = `ha-group-${group}`
    const keys: ConfigKeys = {
      resources: sids.sort().join(','),
      nodes,
      comment: comment || `Generated from HA group '${group}'.`,
    }
    if (restricted !== undefined) keys.strict = restricted
    allRules.set(rule, { rule, type: 'node-affinity', order: allRules.size + 1, keys })
  }
  return allRules
}

/** Replaces all groups in `config` with rules, and turns a group's `nofailback` into `failback=0` on its guests. */
export function migrateGroups(config: HaConfig): void {
  config.rules = withGroupsAsRules(config)
  for (const { keys } of config.resources.values()) {
    if (keys.group === undefined) continue
    if (isOn(config.groups.get(String(keys.group))?.nofailback)) keys.failback = 0
    delete keys.group
  }
  config.groups.clear()
}

/** Returns a function for the master to call in every round. It tries the conversion every few rounds. */
export function createGroupMigration(env: HaEnvironment): () => void {
  let roundsLeft = ROUNDS_BEFORE_FIRST_TRY

  return () => {
    const config = env.config()
    if (config.groups.size === 0 || !env.runsPve9?.(env.node)) return

    roundsLeft -= 1
    if (roundsLeft > 0) return
    roundsLeft = ROUNDS_BETWEEN_TRIES

    const nodes = Object.keys(config.manager.node_status)
    if (nodes.every((node) => env.runsPve9?.(node) && isInService(config, node))) {
      migrateGroups(config)
      env.log('notice', 'ha groups migration successful')
    } else {
      env.log('err', 'ha groups migration failed')
    }
  }
}

/** Returns whether the node is online and its HA agent (LRM) is either working normally or has nothing to do. */
function isInService({ manager, lrm }: HaConfig, node: string): boolean {
  const status = lrm.get(node)
  if (manager.node_status[node] !== 'online' || status?.mode !== 'active') return false

  const hasServices = Object.values(manager.service_status ?? {}).some((service) => needsAgent(service, node))
  return status.state === 'active' || (status.state === 'wait_for_agent_lock' && !hasServices)
}
