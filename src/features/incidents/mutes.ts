/**
 * Ties the maintenance window of a guest (its "mute") to that guest, and not to its VMID.
 *
 * Proxmox gives a free VMID to the next guest, whose failures must alert. Whether that has happened is asked only when
 * it matters: before an event about a muted guest is applied, and before a card says that a guest is muted.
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

async function isReplaced(proxmox: ProxmoxPort, { sid, seenAtSeconds }: MutedGuest): Promise<boolean> {
  const seen = { vmids: [vmidOfSid(sid)], atSeconds: seenAtSeconds }
  // Alerts and cards wait for this. Without an answer the window holds, and the next event asks again.
  const replaced = await proxmox.pace.tryWithin('probe', () => findReplacedGuests(proxmox, seen))
  return replaced !== undefined && replaced.length > 0
}

/** Ends the windows of those guests in the events whose VMID belongs to another guest now. */
export async function endMutesOfReplacedGuests(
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

/** The field that says until when a guest is muted, if it is. */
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
