import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { expect, type TestContext, test } from 'vitest'
import { readNutUps } from '../../../../src/features/power/nut/client.ts'
import { startUps } from '../../../../src/simulator/ups/nut-server.ts'
import { RealNut } from '../../../fixtures/real-nut.ts'
import { startTestSim } from '../../../simulator/test-sim.ts'
import { until } from '../../../until.ts'

async function startNut(context: TestContext): Promise<RealNut> {
  const nut = await RealNut.start({ staleAfterSeconds: 6 })
  context.onTestFinished(() => nut.close())
  return nut
}

test.concurrent('mains, battery, a low battery and a calibration are read from the real upsd', async (context) => {
  const nut = await startNut(context)
  const full = { chargePercent: 100, runtimeSeconds: 1800 }
  expect(await readNutUps(nut)).toEqual({ state: 'read', source: 'mains', isBatteryLow: false, ...full })

  await nut.set({ 'battery.charge': '41', 'battery.runtime': '612.00', 'ups.status': 'OB DISCHRG' })
  const drained = { chargePercent: 41, runtimeSeconds: 612 }
  expect(await readNutUps(nut)).toEqual({ state: 'read', source: 'battery', isBatteryLow: false, ...drained })

  await nut.set({ 'ups.status': 'OB LB' })
  expect(await readNutUps(nut)).toMatchObject({ source: 'battery', isBatteryLow: true })

  await nut.set({ 'ups.status': 'OB CAL' })
  expect(await readNutUps(nut)).toMatchObject({ source: 'calibration' })
})

test.concurrent("a forced shutdown by NUT's primary is read while the mains are on", async (context) => {
  const nut = await startNut(context)
  await nut.forceShutdown()

  expect(await nut.ask('GET VAR ups ups.status')).toBe('VAR ups ups.status "FSD OL"\n')
  expect(await readNutUps(nut)).toMatchObject({ source: 'mains', warnings: [{ kind: 'forced-flag' }] })
})

test.concurrent('a hung driver, a dead driver and a dead server are unknown, also after a low battery', async (context) => {
  const nut = await startNut(context)
  await nut.set({ 'ups.status': 'OB LB' })
  expect(await readNutUps({ address: nut.address, name: 'other' })).toEqual({ state: 'unknown', fault: 'unknown-ups' })

  await nut.freezeDriver()
  expect(await readNutUps(nut)).toEqual({ state: 'unknown', fault: 'stale' })
  await nut.thawDriver()
  expect(await readNutUps(nut)).toMatchObject({ source: 'battery' })

  await nut.killDriver()
  expect(await readNutUps(nut)).toEqual({ state: 'unknown', fault: 'no-driver' })
  await nut.killServer()
  expect(await readNutUps(nut)).toEqual({ state: 'unknown', fault: 'unreachable' })

  await nut.startDriver()
  await nut.startServer()
  await until(async () => (await readNutUps(nut)).state === 'read', 'a reading after the restart')
})

test.concurrent('the simulated UPS answers as the real upsd does', async (context) => {
  const [nut, sim] = await Promise.all([startNut(context), startTestSim({ port: 0, seed: 1, speed: 0 })])
  const ups = await startUps(sim.cluster)
  context.onTestFinished(async () => {
    await ups.close()
    await sim.close()
  })

  const askSimulated = (line: string) => text(connect(ups.address).end(`${line}\n`))
  // The real driver also lists its own name, version and settings.
  const askReal = async (line: string) => (await nut.ask(line)).replace(/^VAR \S+ (?!battery\.|ups\.status).*\n/gm, '')

  for (const line of ['LIST VAR ups', 'list var UPS', 'LIST VAR other', 'LIST VAR', 'LIST NOTHING ups', 'HELLO']) {
    expect(await askSimulated(line), line).toBe(await askReal(line))
  }

  ups.change({ replies: 'stale' })
  await nut.freezeDriver()
  expect(await askSimulated('LIST VAR ups')).toBe(await askReal('LIST VAR ups'))
})
