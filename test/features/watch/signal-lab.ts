/**
 * Shared setup for testing how Quorum notices guests that are running but no longer respond. It detects them through
 * "signals", which are the results of guest agent checks and network probes.
 */
import { findSilentGuests } from '../../../src/features/health/checks/silent-guests.ts'
import type { OncallMaintenanceWindow } from '../../../src/features/incidents/oncall/oncall.ts'
import { describeSignalCoverage } from '../../../src/features/watch/signals/describe.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { OutageLab } from '../incidents/outage-lab.ts'

/** The API path of VM 100. */
export const path = '/nodes/pve1/qemu/100'
/** How long the tests wait for an unresponsive guest to be reported. */
export const reportSeconds = 240

/**
 * Starts a watched cluster in which VMs 100 and 101 run on pve1, each with a guest agent.
 * @param probed The VMIDs of the guests that are also checked with a probe.
 */
export async function startLab(probed: number[], prepare: (lab: OutageLab) => void = () => {}): Promise<OutageLab> {
  const lab = await OutageLab.start({ nodeCount: 3, guests: [], probed, pollSeconds: 6 })
  for (const vmid of [100, 101]) {
    addGuest(lab.sim, { vmid, name: `app${vmid}`, node: 'pve1', state: 'running', keys: { agent: '1' } })
  }
  prepare(lab)
  await lab.pass(60)
  return lab
}

export const listKinds = ({ events }: OutageLab): string[] => events.map(({ kind }) => kind)
export const listFindings = (lab: OutageLab): string[] => findSilentGuests(lab.signals, 'main').map(({ kind }) => kind)
export const describeCoverage = ({ signals }: OutageLab): string =>
  describeSignalCoverage(signals, { language: 'en', tz: 'UTC' }).join(' ')

/** Opens a one-hour maintenance window for `subject`, replacing any other windows. */
export function openWindow(lab: OutageLab, subject: Partial<OncallMaintenanceWindow>): void {
  const window = { id: 'w1', cluster: 'main', from: lab.now(), until: lab.now() + 3600_000, ...subject }
  lab.windows = [window as OncallMaintenanceWindow]
}
