/**
 * The Proxmox API calls for high availability (HA).
 *
 * A guest under HA is called a "resource" and has a service ID (`sid`) such as `vm:100`. The nodes that it may run on
 * are defined by groups before Proxmox VE 9, and by rules from version 9 on.
 */
import type { CallOptions } from '../http/call-options.ts'
import type { Params } from '../http/params.ts'
import { HaStatusReply, ManagerStatusReply } from '../replies/ha.ts'
import { HaGroupsReply, HaMoveReply, HaResourcesReply, HaRulesReply } from '../replies/ha-config.ts'
import { type Client, parseWritten, send } from './api.ts'

export const haReads = ({ api, read }: Client) => ({
  haStatus: (options?: CallOptions) => read(HaStatusReply, api(options).cluster.ha.status.current.$get()),
  managerStatus: (options?: CallOptions) =>
    read(ManagerStatusReply, api(options).cluster.ha.status.manager_status.$get()),
  haResources: (options?: CallOptions) => read(HaResourcesReply, api(options).cluster.ha.resources.$get()),
  /** Available since Proxmox VE 9.0. Use `haAffinities` to get whichever of rules and groups is in use. */
  haRules: (options?: CallOptions) => read(HaRulesReply, api(options).cluster.ha.rules.$get()),
  /** For Proxmox VE before 9.0. Later versions reject this call once the groups have been migrated to rules. */
  haGroups: (options?: CallOptions) => read(HaGroupsReply, api(options).cluster.ha.groups.$get()),
})

/** These calls don't start a task. They change the configuration, which the HA manager applies in its next cycle. */
export const haWrites = ({ api }: Client) => ({
  createHaResource: (params: Params, options?: CallOptions) => send(api(options).cluster.ha.resources.$post(params)),
  updateHaResource: (sid: string, params: Params, options?: CallOptions) =>
    send(api(options).cluster.ha.resources.$(sid).$put(params)),
  deleteHaResource: (sid: string, params?: Params, options?: CallOptions) =>
    send(api(options).cluster.ha.resources.$(sid).$delete(params)),
  createHaRule: (params: Params, options?: CallOptions) => send(api(options).cluster.ha.rules.$post(params)),
  updateHaRule: (rule: string, params: Params, options?: CallOptions) =>
    send(api(options).cluster.ha.rules.$(rule).$put(params)),
  deleteHaRule: (rule: string, options?: CallOptions) => send(api(options).cluster.ha.rules.$(rule).$delete()),
  createHaGroup: (params: Params, options?: CallOptions) => send(api(options).cluster.ha.groups.$post(params)),
  updateHaGroup: (group: string, params: Params, options?: CallOptions) =>
    send(api(options).cluster.ha.groups.$(group).$put(params)),
  deleteHaGroup: (group: string, options?: CallOptions) => send(api(options).cluster.ha.groups.$(group).$delete()),
  /** `migrate` moves the guest live, while `relocate` stops it and starts it on the other node. */
  moveHaResource: (sid: string, how: 'migrate' | 'relocate', node: string, options?: CallOptions) =>
    parseWritten(HaMoveReply, api(options).cluster.ha.resources.$(sid)[how].$post({ node })),
  armHa: (options?: CallOptions) => send(api(options).cluster.ha.status['arm-ha'].$post()),
  /**
   * Pauses HA and its fencing. `freeze` holds the guests in their current state, and `ignore` lets users manage them
   * directly.
   */
  disarmHa: (mode: 'freeze' | 'ignore', options?: CallOptions) =>
    send(api(options).cluster.ha.status['disarm-ha'].$post({ 'resource-mode': mode })),
})
