/**
 * The calls for Proxmox's high availability (HA), which restarts the guests of a failed node on other nodes.
 *
 * A guest under HA is a "resource" with a service id (`sid`) such as `vm:100`. Where it may run is set by groups before
 * Proxmox VE 9, and by rules from then on.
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
  /** Since 9.0. `haAffinities` knows whether rules or groups are in use. */
  haRules: (options?: CallOptions) => read(HaRulesReply, api(options).cluster.ha.rules.$get()),
  /** Before 9.0. Later versions refuse it after the migration of groups to rules. */
  haGroups: (options?: CallOptions) => read(HaGroupsReply, api(options).cluster.ha.groups.$get()),
})

/** These calls start no task. They change the configuration, and the HA manager acts on it in its next round. */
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
  /** `migrate`: live; `relocate`: stops the guest and starts it on the other node. */
  moveHaResource: (sid: string, how: 'migrate' | 'relocate', node: string, options?: CallOptions) =>
    parseWritten(HaMoveReply, api(options).cluster.ha.resources.$(sid)[how].$post({ node })),
  armHa: (options?: CallOptions) => send(api(options).cluster.ha.status['arm-ha'].$post()),
  disarmHa: (mode: 'freeze' | 'ignore', options?: CallOptions) =>
    send(api(options).cluster.ha.status['disarm-ha'].$post({ 'resource-mode': mode })),
})
