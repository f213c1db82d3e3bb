import { expect, onTestFinished, test } from 'vitest'
import { upsChecks } from '../../../../src/features/doctor/ups-check.ts'
import { startUps } from '../../../../src/simulator/ups/nut-server.ts'
import { examine, findCheck, sim, useCluster } from '../../doctor/fixture.ts'
import { makeShutdownRecord } from '../shutdown-records.ts'

useCluster()

test('doctor reads the UPS of quorum.yaml, and says whether the rule is on', async () => {
  const ups = await startUps(sim.cluster)
  onTestFinished(() => ups.close())
  const address = `127.0.0.1:${ups.address.port}`
  const checkUps = async (more: object) => findCheck(await examine({ ups: { address, ...more } }), 'UPS')

  expect(await checkUps({ shutdown: { runtimeLeft: '10m' } })).toMatchObject({
    cluster: 'main',
    verdict: 'pass',
    found:
      'The UPS is on mains power. The battery is at 100 % and lasts about 30 min. The automatic shutdown is on, at 10 min of battery left.',
  })
  expect(await checkUps({ shutdown: { runtimeLeft: '200s' } })).toMatchObject({
    verdict: 'warn',
    found: expect.stringMatching(/an estimate.* Set `runtimeLeft: \d+m` in quorum.yaml/),
  })
  expect(await checkUps({ name: 'rack' })).toMatchObject({
    verdict: 'fail',
    next: [expect.stringContaining('ups.name')],
  })

  ups.change({ mains: 'off' })
  expect(await checkUps({})).toMatchObject({ verdict: 'warn', found: expect.stringMatching(/on battery.* is off\.$/) })
})

test('a UPS without a runtime is a warning only if the rule needs one', async () => {
  const reading = { state: 'read', source: 'mains', isBatteryLow: false } as const
  const rule = { runtimeLeftMs: 600_000, countdownMs: 60_000, forceAfterMs: 120_000, stableForMs: 300_000 }
  const look = { reading, proxmox: undefined, record: makeShutdownRecord(0) }

  expect(await upsChecks({ ...look, rule }, 'en')).toMatchObject([{ verdict: 'warn' }])
  expect(await upsChecks({ ...look, rule: undefined }, 'en')).toMatchObject([{ verdict: 'pass' }])
})

test('a cluster without a UPS has no check of one', async () => {
  expect((await examine()).map(({ what }) => what)).not.toContain('UPS')
})
