import { expect, onTestFinished, test } from 'vitest'
import { CommandHarness } from '../../commands/fixtures/harness.ts'

test('a VM whose statistics were taken during its creation is exported with its name', async () => {
  const harness = await CommandHarness.open()
  onTestFinished(() => harness.close())
  await harness.machine(100, 'web', { config: { scsi0: 'Storage:8' } })
  const { clock, nodes } = harness.sim.cluster
  clock.setSpeed(0)
  await clock.advance(20)
  nodes[0]!.config.guests.get(100)!.renamed = { oldName: 'VM 100', at: clock.now() }
  expect((await harness.proxmox.resources()).guests).toContainEqual(
    expect.objectContaining({ name: 'VM 100', status: 'stopped' }),
  )

  const { log = [] } = await harness.say('blueprint export')
  expect(log.join('\n')).toContain('name: web')
})
