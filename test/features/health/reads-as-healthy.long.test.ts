/** A healthy cluster gets calm answers, and a read that has failed still shows. */
import { describe, expect, test } from 'vitest'
import type { ClusterEvent } from '../../../src/core/cluster-events.ts'
import { applyEvents } from '../../../src/features/incidents/apply-events.ts'
import { fieldOf } from '../../commands/fixtures/ha-harness.ts'
import { faults } from './faults.ts'
import { addSoundVm, addVmWithAgent, answerWith, uncheckedOf } from './healthy-cluster.ts'
import { open } from './open-health.ts'

const green = { state: 'ok', title: 'Health of main: no findings' }
const incomplete = { state: 'info', title: 'Health of main: no findings, not everything could be checked' }

describe('health', () => {
  test('is green with VMs whose agent is not configured or not installed', async () => {
    const { harness, sim, health } = await open()
    addSoundVm(sim, 100, { state: 'running' })
    addVmWithAgent(sim, 101)
    delete sim.nodes[0]!.processes.get(101)!.shutdownSeconds

    const card = await health()
    expect(card).toMatchObject({ title: green.title, state: 'ok' })
    expect(uncheckedOf(card)).toContain('1 without a guest agent, 1 whose agent does not')
    expect(fieldOf(await harness.say('status'), 'Health')).toMatch(/^no findings, as of/)
    expect((await health('health filesystems')).state).toBe('info')
  })

  test('is not green when an agent that has answered stops', async () => {
    const { sim, health } = await open()
    addVmWithAgent(sim, 100)
    expect(await health()).toMatchObject(green)

    delete sim.nodes[0]!.processes.get(100)!.shutdownSeconds
    expect(await health()).toMatchObject(incomplete)
  })

  test.each([/get-fsinfo$/, /disks\/list$/, /network$/])('is not green when %s cannot be read', async (path) => {
    const { sim, health } = await open()
    addVmWithAgent(sim, 100, { keys: { net0: 'virtio,bridge=vmbr0' } })
    answerWith(sim, path, 'nonsense')
    expect(await health()).toMatchObject(incomplete)
  })
})

test('status counts a failed backup until an incident has seen a later success', async () => {
  const { harness, sim, health } = await open()
  await faults.find(({ kind }) => kind === 'backup-failed')!.plant(sim, harness.proxmox)
  await health()

  const event = (kind: ClusterEvent['kind'], afterSeconds: number): ClusterEvent => {
    const at = new Date((sim.clock.now() + afterSeconds) * 1000).toISOString()
    const severity = kind === 'backup.failed' ? 'warning' : 'info'
    return { cluster: 'main', key: `${kind} ${at}`, kind, severity, at, node: 'pve1', guest: 'vm:103' }
  }
  const readLineAfter = async (...events: ClusterEvent[]) => {
    harness.incidents.list = async () =>
      applyEvents([], events, { now: Date.now(), severities: {}, makeId: () => 'i-1' })
    return fieldOf(await harness.say('status'), 'Health')
  }

  expect(await readLineAfter()).toContain('1 critical')
  expect(await readLineAfter(event('backup.failed', -900), event('backup.done', -800))).toContain('1 critical')
  expect(await readLineAfter(event('backup.failed', -50))).toContain('1 critical')
  expect(await readLineAfter(event('backup.failed', -50), event('backup.done', 60))).toMatch(/^no findings/)
})

describe('with running guests', () => {
  async function ask(line: string) {
    const { harness, sim } = await open()
    addSoundVm(sim, 100, { state: 'ha' })
    addSoundVm(sim, 101, { state: 'running', keys: { net0: 'virtio,bridge=vmbr0' } })
    await sim.clock.advance(60)
    return harness.say(line, 'admin')
  }

  test('impact opens with what would happen, and calls no guest down', async () => {
    const { text } = await ask('impact pve1')
    expect(text).toMatch(/^HA would restart app100/)
    expect(text).not.toContain('not running')
  })

  test('why has nothing to correct for a VM without HA', async () => {
    expect(fieldOf(await ask('why 101'), 'What to do')).toBe('Nothing to do.')
  })

  test('ha status shows an idle node as idle', async () => {
    expect((await ask('ha status')).fields?.find(({ name }) => name === 'Nodes')).toMatchObject({
      value: expect.stringContaining('pve2: online (idle)'),
    })
  })

  test('doctor does not list the commands that pass', async () => {
    const cells = (await ask('doctor')).table!.rows.flat()
    expect(cells).toContain('the tokens have their privileges')
    expect(cells.join()).not.toContain('vm start, ')
  })
})
