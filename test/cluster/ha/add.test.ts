import { expect, onTestFinished, test } from 'vitest'
import { visibleText } from '../../card-text.ts'
import { openHaHarness } from '../../commands/fixtures/ha-harness.ts'

test('ha add names no rule if the guest only has to leave a node in maintenance mode', async () => {
  const harness = await openHaHarness()
  onTestFinished(() => harness.close())
  const { clock, nodes } = harness.sim.cluster
  await harness.proxmox.createHaResource({ sid: 'vm:100' })
  await clock.advance(60)
  nodes[0]!.config.ha.commands.push('node-maintenance enable pve1')
  await clock.advance(60)

  const explain = async (language: string) => visibleText(await harness.say('ha add db --explain', 'admin', language))
  expect(await explain('en')).toContain('HA may migrate it to pve2, pve3, because pve1 takes no guests now.')
  expect(await explain('es')).toContain('HA puede hacer la migración a pve2, pve3, porque pve1 no recibe guests ahora.')
})
