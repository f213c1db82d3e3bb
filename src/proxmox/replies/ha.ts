/**
 * Schemas for the current state of Proxmox's high availability (HA).
 *
 * One node, the master, runs the cluster resource manager (CRM), which decides where each guest ("service") runs. A
 * local resource manager (LRM) on every node carries that out. "Fencing" makes sure that a lost node is off before its
 * guests start elsewhere.
 *
 * Proxmox offers this state twice: as a list of mixed entries made for display, and as the managers' raw data.
 */
import { z } from 'zod'
import { Flag, Num, omitUndefined, rowsOf, Text } from './parse.ts'

const entryTypes = ['quorum', 'master', 'fencing', 'lrm', 'service'] as const

/** An entry of the HA status. Most fields belong to one type of entry. */
export type HaEntry = z.output<typeof HaEntryRows>[number]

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
      crm_state: z.string().optional(),
      request_state: z.string().optional(),
      'armed-state': z.string().optional(),
      /** `freeze` or `ignore`, while HA is disarmed or being disarmed. */
      resource_mode: z.string().optional(),
      max_restart: Num.optional(),
      max_relocate: Num.optional(),
      /** Since 9.0. */
      failback: Flag.optional(),
      /** Before 9.0. */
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
 * A disarmed manager lists a guest that was removed from HA until it is armed again, although it has no more say over it.
 * Its state is `deleting`. The mode `ignore` hides every state, and there only the lack of a requested state shows it.
 */
function withoutRemovedGuests(entries: HaEntry[]): HaEntry[] {
  if (!entries.some(({ armedState }) => armedState === 'disarmed')) return entries

  const isRemoved = ({ state, requestState }: HaEntry): boolean =>
    state === 'deleting' || (state === 'ignore' && requestState === undefined)
  return entries.filter((entry) => !isRemoved(entry))
}

export const HaStatusReply: z.ZodType<HaEntry[]> = HaEntryRows.transform(withoutRemovedGuests)

/** `GET /cluster/ha/status/manager_status`: the state of the HA manager, with details that the HA status list lacks. */
export interface ManagerStatus {
  quorate: boolean
  /** The node that answered. Without quorum it answers with its last known data. */
  answeredBy: string
  master?: string
  /** Seconds: when the master last updated it. */
  timestamp?: number
  /** Node → `online`, `maintenance`, `unknown`, `fence` or `gone`. */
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
    /** Target node of a migration. */
    target: z.string().optional(),
    running: Flag,
    maintenance_node: z.string().optional(),
    failed_nodes: z.array(z.string()).optional(),
  })
  .transform(({ maintenance_node, failed_nodes, ...row }) =>
    omitUndefined({ ...row, maintenanceNode: maintenance_node, failedNodes: failed_nodes }),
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
