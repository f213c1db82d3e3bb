/**
 * Helpers for testing incidents while a node boots after a power cut. Its guests come back one after another, which
 * must not alert the on-call user again.
 */
import { expect } from 'vitest'
import { createRandom } from '../../../src/simulator/base/random.ts'
import { visibleText } from '../../card-text.ts'
import { drawBootGaps } from '../../fixtures/boot-gaps.ts'
import { OutageLab } from './outage-lab.ts'

/**
 * Opens a three-node cluster with four VMs on `node`: web1, which is under HA and prefers that node, lin1 and lin2,
 * which have `onboot`, and off1, which is stopped.
 */
export async function openSite(node: string, pollSeconds = 5): Promise<OutageLab> {
  const lab = await OutageLab.start({
    nodeCount: 3,
    pollSeconds,
    guests: [
      { vmid: 100, name: 'web1', node, start: 'ha' },
      { vmid: 101, name: 'lin1', node, start: 'by hand' },
      { vmid: 102, name: 'lin2', node, start: 'by hand' },
      { vmid: 103, name: 'off1', node, start: 'never' },
    ],
  })
  for (const vmid of [101, 102]) lab.configOf(vmid).keys.onboot = 1
  await lab.call('POST', '/cluster/ha/rules', { rule: 'home', type: 'node-affinity', resources: 'vm:100', nodes: node })
  return lab
}

export async function cutAndAcknowledge(lab: OutageLab, ...nodes: string[]): Promise<void> {
  lab.apply('cutPower', ...nodes)
  await lab.pass(20)
  lab.acknowledge(lab.incidents[0]!)
}

/** Summarizes each incident with its state and number of alerts, such as `node pve1: resolved, 1`. */
export const listAlerts = ({ incidents }: OutageLab): string[] =>
  incidents.map(({ subject, state, alerts }) => `${subject}: ${state}, ${alerts}`)

/**
 * Cuts a node's power, restores it, and asserts that this causes only one incident with one alert. The seed determines
 * the node (which may be the HA manager), how long it stays off, and every delay in its boot.
 */
export async function expectPowerCutToPageOnce(seed: number): Promise<void> {
  const random = createRandom(seed + 1000)
  const name = `pve${(seed % 3) + 1}`
  const lab = await openSite(name)
  const node = lab.sim.nodes[seed % 3]!
  node.bootGaps = drawBootGaps(seed)
  node.startallDelaySeconds = random.int(301)
  lab.configOf(101).keys.startup = `order=1,up=${random.int(301)}`

  await cutAndAcknowledge(lab, name)
  // While the node is down or booting, the incident's message must not claim that the guests need manual help.
  lab.afterPoll = () => {
    expect(visibleText(lab.card())).not.toMatch(/[Nn]othing starts|Start lin|does not work/)
    if (node.bootAwaits) expect(lab.incidents[0]!.state).toBe('acknowledged')
  }
  await lab.pass(random.int(2) * random.int(400))
  lab.apply('powerOn', name)
  for (let minutes = 0; minutes < 30 && lab.incidents[0]!.state !== 'resolved'; minutes++) await lab.pass(60)
  await lab.pass(180)

  expect(listAlerts(lab)).toEqual([`node ${name}: resolved, 1`])
  expect(lab.events.map(({ kind }) => kind)).not.toContain('guest.restarted')
  expect([100, 101, 102, 103].map((vmid) => lab.runningOn(vmid)?.name)).toEqual([name, name, name, undefined])
}
