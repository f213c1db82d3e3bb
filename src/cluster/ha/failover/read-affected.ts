/**
 * Reads the guests that a change of HA affects, within the time that a plan has.
 *
 * Each guest's configuration costs a request, and a group can have thousands of guests. Where time is short, the plan
 * uses the configurations that the watcher has stored. The job reads all guests again later.
 */
import type { CommonPlanContext } from '../../../core/command.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import { type Effort, efforts, readGuestConfigs } from '../../guests/config/config-cache.ts'
import { type HaSnapshot, sidOf } from '../../guests/ha-state.ts'
import { readPlacementAhead } from '../../guests/prediction.ts'
import { type MigrationFacts, readMigrationFacts } from '../migration.ts'
import { readDetailsAhead } from '../obstacles/migration-details.ts'

export type ReadContext = Pick<CommonPlanContext, 'proxmox' | 'services' | 'strings' | 'signal'>

export interface AffectedFacts {
  facts: MigrationFacts
  /** The affected guests whose configuration is known or failed to be read. The plan leaves the others to the job. */
  readSids: ReadonlySet<string>
}

/** Reads stored guests again too, so that a disk or disc that was changed a moment ago counts. */
const effortWithoutMoves: Effort = { ...efforts.plan, storedMs: efforts.plan.missingMs }
/** Takes longer, because the user has to confirm the migration of every guest that remains unread. */
const effortWithMoves: Effort = { ...effortWithoutMoves, missingMs: 5000 }

/** @param movingSids those of `sids` that HA would migrate, which go before equally urgent guests */
export async function readAffectedGuests(
  { proxmox, services, signal }: ReadContext,
  snapshot: HaSnapshot,
  sids: ReadonlySet<string>,
  movingSids: ReadonlySet<string>,
): Promise<AffectedFacts> {
  readPlacementAhead(proxmox, signal)
  readDetailsAhead(proxmox, (guest) => sids.has(sidOf(guest)), signal)

  const affected = snapshot.guests.filter((guest) => sids.has(sidOf(guest)))
  const moving = affected.filter((guest) => movingSids.has(sidOf(guest)))
  const staying = affected.filter((guest) => !movingSids.has(sidOf(guest)))
  const { configs, unread } = await readGuestConfigs(
    { proxmox, configStore: services.configStore, signal },
    {
      resources: snapshot,
      guests: [...moving, ...staying],
      effort: moving.length > 0 ? effortWithMoves : effortWithoutMoves,
    },
  )

  const configByVmid = new Map(configs.map(({ guest, config }) => [guest.vmid, config]))
  const reader: Proxmox = { ...proxmox, guestConfig: async ({ vmid }) => configByVmid.get(vmid)! }
  const facts = await readMigrationFacts(reader, ({ vmid }) => configByVmid.has(vmid), signal)
  return { facts, readSids: new Set([...configs, ...unread].map(({ guest }) => sidOf(guest))) }
}
