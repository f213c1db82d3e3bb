import { expect, test } from 'vitest'
import { visibleText } from '../../card-text.ts'
import { open } from './open-health.ts'

test('on a pair, a failover that does not fit is posted once, and can be hidden', async () => {
  const { harness, sim, health, round } = await open({ scenario: 'pair' })
  const readRound = async () => (await round()).map(({ message }) => visibleText(message)).join('\n')
  function resize(vmid: number, gibibytes: number): void {
    const { processes, config } = sim.nodes.find((node) => node.processes.has(vmid))!
    for (const { keys } of [config.guests.get(vmid)!, processes.get(vmid)!]) keys.memory = String(gibibytes * 1024)
  }
  await sim.clock.advance(60)
  expect(await readRound()).not.toContain('HA puts')

  // The guests of pve2 need more in all, but HA does not recover its container.
  resize(100, 60)
  resize(103, 61)
  expect(await readRound()).toMatch(/If pve1 fails, HA puts .* more on pve2/)

  resize(100, 2)
  resize(103, 1)
  expect((await health('health ha')).state).toBe('ok')
  resize(101, 63)
  expect(await round()).toEqual([])

  const card = await health('health ha')
  expect(visibleText(card)).toContain('If pve2 fails')
  await harness.say(card.actions!.find(({ label }) => label === 'Hide for good')!.line!, 'admin')
  expect(visibleText(await health('health ha'))).not.toContain('HA puts')
})
