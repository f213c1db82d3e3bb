/** The contents of /etc/pve/ha. */
import type { ConfigKeys } from './guests.ts'

/** A section of resources.cfg; an absent key has Proxmox's default. */
export interface HaResource {
  sid: string
  type: 'vm' | 'ct'
  /** state, max_restart, max_relocate, failback, group, comment */
  keys: ConfigKeys
}

/** A section of rules.cfg. */
export interface HaRule {
  rule: string
  type: 'node-affinity' | 'resource-affinity'
  order: number
  /** resources, nodes, strict, affinity, disable, comment */
  keys: ConfigKeys
}

/** One service in the CRM's status; keys as in the file, since the API shows it whole. */
export interface HaService {
  state: string
  node: string
  uid: string
  target?: string
  running?: 1
  failed_nodes?: string[]
  maintenance_node?: string
  /** A request that the manager has not carried out yet. */
  cmd?: (string | number)[]
  /** Seconds for a requested stop. */
  timeout?: string | number
}

/** manager_status. It has only an empty `node_status` until a CRM becomes master for the first time. */
export interface HaManagerStatus {
  master_node?: string
  timestamp?: number
  node_status: Record<string, string>
  service_status?: Record<string, HaService>
  node_request?: Record<string, Record<string, number>>
  disarm?: { mode: 'freeze' | 'ignore'; state: 'disarming' | 'disarmed' }
}

/** nodes/NODE/lrm_status */
export interface HaLrmStatus {
  mode: string
  state: string
  timestamp: number
  results: Record<string, { sid: string; state: string; exit_code: number }>
}

export interface HaConfig {
  resources: Map<string, HaResource>
  rules: Map<string, HaRule>
  /** Before 9.0. */
  groups: Map<string, ConfigKeys>
  manager: HaManagerStatus
  lrm: Map<string, HaLrmStatus>
  /** Commands that the CRM has not read yet. */
  commands: string[]
}

export const emptyHa = (): HaConfig => ({
  resources: new Map(),
  rules: new Map(),
  groups: new Map(),
  manager: { node_status: {} },
  lrm: new Map(),
  commands: [],
})

/** Whether HA manages a guest. The state `ignored` is the same as no resource, and so is HA disarmed with `ignore`. */
export function isHaManaged({ ha }: { ha: HaConfig }, sid: string): boolean {
  if (ha.manager.disarm?.mode === 'ignore') return false

  const resource = ha.resources.get(sid)
  return resource !== undefined && resource.keys.state !== 'ignored'
}
