/**
 * Schemas for the current state of Proxmox's high availability (HA).
 *
 * One node, the master, runs the cluster resource manager (CRM), which decides where each guest (or "service") runs. A
 * local resource manager (LRM) on every node carries out those decisions. "Fencing" ensures that a lost node is powered
 * off before its guests start elsewhere.
 *
 * Proxmox provides this state in two forms: a list of mixed entries meant for display (`HaStatusReply`), and the
 * managers' raw data (`ManagerStatusReply`).
 */
import { z } from 'zod'
import { Flag, Num, omitUndefined, rowsOf, Text } from './parse.ts'

const entryTypes = ['quorum', 'master', 'fencing', 'lrm', 'service'] as const

/**
 * An entry in the HA status list. Most fields are only set for one `type` of entry. For example, a guest has `{ type:
 * 'service', sid: 'vm:100', node: 'pve1', state: 'started' }`, and each node has an `lrm` entry.
 */
export type HaEntry = z.output<typeof HaEntryRows>[number] & {
  /**
   * Set by Quorum, not Proxmox: how many seconds the clock that wrote `timestamp` is ahead of the cluster's other
   * clocks. Negative if it is behind. See `withCheckedClocks`.
   */
  clockOffset?: number
}

const HaEntryRows = rowsOf(
  entryTypes,
  z
    .object({
      id: z.string(),
      type: z.enum(entryTypes),
      node: z.string().default(''),
      status: Text.default(''),
      quorate: Flag.optional(),
      timestamp: Num.optional(),
      sid: z.string().optional(),
      state: z.string().optional(),
      /** The guest's raw state in the CRM. `state` is the form of it that Proxmox displays. */
      crm_state: z.string().optional(),
      /** The state that the user has asked for, such as `started` or `stopped`. */
      request_state: z.string().optional(),
      'armed-state': z.string().optional(),
      /** `freeze` or `ignore`. Set while HA is disarmed or being disarmed. */
      resource_mode: z.string().optional(),
      max_restart: Num.optional(),
      max_relocate: Num.optional(),
      /** Only since Proxmox VE 9.0. */
      failback: Flag.optional(),
      /** Only before Proxmox VE 9.0. */
      group: z.string().optional(),
    })
    .transform(({ quorate, crm_state, request_state, resource_mode, max_restart, max_relocate, ...row }) => {
      const { 'armed-state': armedState, ...others } = row
      return omitUndefined({
        ...others,
        quorate: row.type === 'quorum' ? (quorate ?? false) : undefined,
        crmState: crm_state,
        requestState: request_state,
        armedState,
        resourceMode: resource_mode,
        maxRestart: max_restart,
        maxRelocate: max_relocate,
      })
    }),
)

/**
 * Filters out guests that were removed from HA while it is disarmed. The manager no longer controls them, but keeps
 * listing them with the state `deleting` until HA is armed again. In `ignore` mode every state reads `ignore`, so there
 * we recognize them by the missing requested state.
 */
function withoutRemovedGuests(entries: HaEntry[]): HaEntry[] {
  if (!entries.some(({ armedState }) => armedState === 'disarmed')) return entries

  const isRemoved = ({ state, requestState }: HaEntry): boolean =>
    state === 'deleting' || (state === 'ignore' && requestState === undefined)
  return entries.filter((entry) => !isRemoved(entry))
}

export const HaStatusReply: z.ZodType<HaEntry[]> = HaEntryRows.transform(withoutRemovedGuests)

/** The HA manager's state, from `GET /cluster/ha/status/manager_status`. More detailed than the HA status list. */
export interface ManagerStatus {
  quorate: boolean
  /** The node that handled the request. If it has no quorum, it returns its last known data. */
  answeredBy: string
  master?: string
  /** When the master last updated this state, in seconds since the epoch. */
  timestamp?: number
  /** Maps each node to `online`, `maintenance`, `unknown`, `fence` or `gone`. */
  nodes: Record<string, string>
  services: Record<string, ManagedService>
  lrms: Record<string, { mode?: string; state?: string; timestamp?: number }>
  /** Present while HA is disarmed or being disarmed. */
  disarm?: { mode: string; state: string }
}

export type ManagedService = z.output<typeof ManagedService>
const ManagedService = z
  .object({
    node: z.string().optional(),
    /** Proxmox's raw CRM state. */
    state: z.string(),
    /** The target node of a migration. */
    target: z.string().optional(),
    running: Flag,
    /** The node that the guest left because that node entered maintenance mode. */
    maintenance_node: z.string().optional(),
    /** The nodes on which the guest has failed to start since it last ran. */
    failed_nodes: z.array(z.string()).optional(),
    uid: z.string().optional(),
  })
  .transform(({ maintenance_node, failed_nodes, uid, ...row }) =>
    omitUndefined({
      ...row,
      maintenanceNode: maintenance_node,
      failedNodes: failed_nodes,
      /** Identifies the current attempt to move the guest. The manager gives each attempt a new ID. */
      moveId: row.target === undefined ? undefined : uid,
    }),
  )

const Lrm = z
  .object({ mode: z.string().optional(), state: z.string().optional(), timestamp: Num.optional() })
  .transform(omitUndefined)

export const ManagerStatusReply: z.ZodType<ManagerStatus> = z
  .object({
    quorum: z.object({ node: z.string(), quorate: Flag }),
    manager_status: z
      .object({
        master_node: z.string().optional(),
        timestamp: Num.optional(),
        node_status: z.record(z.string(), z.string()).default({}),
        service_status: z.record(z.string(), ManagedService).default({}),
        disarm: z.object({ mode: Text.default(''), state: Text.default('') }).optional(),
      })
      .prefault({}),
    lrm_status: z.record(z.string(), Lrm).default({}),
  })
  .transform((reply) =>
    omitUndefined({
      quorate: reply.quorum.quorate,
      answeredBy: reply.quorum.node,
      master: reply.manager_status.master_node,
      timestamp: reply.manager_status.timestamp,
      nodes: reply.manager_status.node_status,
      services: reply.manager_status.service_status,
      lrms: reply.lrm_status,
      disarm: reply.manager_status.disarm,
    }),
  )
