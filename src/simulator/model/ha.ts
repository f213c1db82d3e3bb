/**
 * The simulator's model of the files in `/etc/pve/ha`: the HA configuration that users write, and the status files
 * through which the HA master (the cluster resource manager, CRM) and each node's agent (the local resource manager,
 * LRM) communicate.
 */
import type { ConfigKeys } from './guests.ts'

/** A section of `resources.cfg`, which puts one guest under HA. Omitted keys have Proxmox's default. */
export interface HaResource {
  sid: string
  type: 'vm' | 'ct'
  /** Any of `state`, `max_restart`, `max_relocate`, `failback`, `group` and `comment`. */
  keys: ConfigKeys
}

/** A section of `rules.cfg`. */
export interface HaRule {
  rule: string
  type: 'node-affinity' | 'resource-affinity'
  order: number
  /** Any of `resources`, `nodes`, `strict`, `affinity`, `disable` and `comment`. */
  keys: ConfigKeys
}

/** One guest in the master's status. The keys are named as in Proxmox's file, because the API returns it unchanged. */
export interface HaService {
  state: string
  node: string
  /** The ID of the current request to the node's LRM, under which the LRM reports its exit code. */
  uid: string
  /** The node to which the guest is being moved. */
  target?: string
  /** Set once the LRM has confirmed that the guest is running. */
  running?: 1
  /** The nodes on which the guest has failed to start since it last started successfully. */
  failed_nodes?: string[]
  /** The node that the guest left because of maintenance, and to which it returns afterwards. */
  maintenance_node?: string
  /** A command that the master hasn't carried out yet, such as `['migrate', 'pve2']`. */
  cmd?: (string | number)[]
  /** The timeout of a requested stop, in seconds. */
  timeout?: string | number
}

/** The `manager_status` file. Until a CRM first becomes master, it contains only an empty `node_status`. */
export interface HaManagerStatus {
  master_node?: string
  timestamp?: number
  node_status: Record<string, string>
  service_status?: Record<string, HaService>
  /** Requests by node name, such as `{ pve2: { maintenance: 1 } }`. */
  node_request?: Record<string, Record<string, number>>
  disarm?: { mode: 'freeze' | 'ignore'; state: 'disarming' | 'disarmed' }
}

/** The `nodes/NODE/lrm_status` file. */
export interface HaLrmStatus {
  mode: string
  state: string
  timestamp: number
  results: Record<string, { sid: string; state: string; exit_code: number }>
}

export interface HaConfig {
  resources: Map<string, HaResource>
  rules: Map<string, HaRule>
  /** HA groups, which rules replaced in Proxmox VE 9.0. */
  groups: Map<string, ConfigKeys>
  manager: HaManagerStatus
  lrm: Map<string, HaLrmStatus>
  /** The commands that the master hasn't read yet. */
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

/**
 * Returns whether HA manages the guest. It doesn't if the guest has no HA resource, if that resource is set to
 * `ignored`, or if HA is disarmed in `ignore` mode.
 */
export function isHaManaged({ ha }: { ha: HaConfig }, sid: string): boolean {
  if (ha.manager.disarm?.mode === 'ignore') return false

  const resource = ha.resources.get(sid)
  return resource !== undefined && resource.keys.state !== 'ignored'
}
