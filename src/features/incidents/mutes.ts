/**
 * Makes sure that a guest's maintenance window (its "mute") applies to that guest only, and not to its VMID.
 *
 * If a muted guest is deleted, Proxmox can give its VMID to a new guest, whose failures must still alert. We only check
 * for this when it matters: before we apply an event about a muted guest, and before we tell a user that a guest is
 * muted.
 */
import { vmidOfSid } from '../../cluster/guests/ha-state.ts'
import type { ClusterEvent } from '../../core/cluster-events.ts'
import type { CommonPlanContext } from '../../core/command.ts'
import { findReplacedGuests } from '../../core/guests/guest-identity.ts'
import { defineTexts, interpolate } from '../../core/language.ts'
import type { Field } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import type { ProxmoxPort } from '../../core/ports.ts'
import { timestampMarkup } from '../../core/time.ts'
import { listOpenWindows } from './maintenance.ts'
import { type MutedGuest, type Oncall, watcherIdentity } from './oncall/oncall.ts'

const texts = defineTexts({
  en: { name: 'Alerts', muted: 'muted until {until} (maintenance window {id})' },
  es: { name: 'Alertas', muted: 'silenciadas hasta {until} (ventana de mantenimiento {id})' },
})

/** Returns whether the guest has been replaced since it was muted. */
async function isReplaced(proxmox: ProxmoxPort, { sid, seenAtSeconds }: MutedGuest): Promise<boolean> {
  const seen = { vmids: [vmidOfSid(sid)], atSeconds: seenAtSeconds }
  // Use a short timeout, because alerts and replies wait for this. If it expires, the mute stays in force and we check
  // again at the next event.
  const replaced = await proxmox.pace.tryWithin('probe', () => findReplacedGuests(proxmox, seen))
  return replaced !== undefined && replaced.length > 0
}

/** Ends the mutes of those guests in `events` whose VMID now belongs to a different guest. */
export async function endMaintenanceOfReplacedGuests(
  events: readonly ClusterEvent[],
  { oncall, proxmox, cluster }: { oncall: Oncall; proxmox: ProxmoxPort; cluster: string },
): Promise<void> {
  const sids = new Set(events.flatMap(({ guest }) => guest ?? []))
  if (sids.size === 0) return

  const windows = listOpenWindows(await oncall.windows(), cluster, oncall.now())
  await Promise.all(
    windows.map(async ({ id, guest }) => {
      if (guest && sids.has(guest.sid) && (await isReplaced(proxmox, guest)))
        await oncall.endWindow(id, watcherIdentity)
    }),
  )
}

/** Returns a message field that says until when the guest is muted, or no fields if it isn't. */
export async function readMuteFields(
  {
    services: { oncall },
    proxmox,
    cluster,
    caller,
  }: Pick<CommonPlanContext, 'services' | 'proxmox' | 'cluster' | 'caller'>,
  sid: string,
): Promise<Field[]> {
  const windows = await bestEffort(oncall.windows(), 'the state of the guest matters more than its window', [])
  const window = listOpenWindows(windows, cluster, oncall.now()).findLast(({ guest }) => guest?.sid === sid)
  if (!window?.guest || (await isReplaced(proxmox, window.guest))) return []

  const { name, muted } = texts[caller.language]
  const value = interpolate(muted, { until: timestampMarkup(window.until, caller), id: window.id })
  return [{ name, value, tone: 'warning' }]
}
