/** The ways in which `cluster start` powers nodes on, against stand-ins for a BMC and a smart plug. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { expect, onTestFinished, test } from 'vitest'
import { Secret } from '../../../../src/core/secret.ts'
import { openDevices } from '../../../../src/features/power-devices/power-devices.ts'
import { findFreePort } from '../../../fixtures/free-port.ts'
import { until } from '../../../until.ts'
import { RedfishStandIn } from '../../drills/redfish-stand-in.ts'
import { StoppedSite } from './stopped-site.ts'

async function startBmc(stopped: StoppedSite, node: string) {
  const bmc = await RedfishStandIn.start({
    get isOn() {
      // A node that still shuts down has power.
      return stopped.harness.sim.cluster.nodes.some(({ name, power }) => name === node && power !== 'off')
    },
    set isOn(_) {
      stopped.switched.push(node)
      stopped.pressPower(node)
    },
  })
  onTestFinished(() => bmc.close())

  const { user, password } = bmc.login
  return { url: bmc.url, user, password: new Secret(password), tls: { fingerprints: [bmc.fingerprint] } }
}

test('a BMC, a plug that boots late and Wake-on-LAN each power on their node, the plug with one request', async () => {
  const stopped = await StoppedSite.open()
  const port = await findFreePort()
  const plug = createServer((_request, response) => {
    stopped.switched.push('pve2')
    stopped.pressPower('pve2')
    response.end()
  })
  onTestFinished(() => void plug.close())

  const sources = {
    pve1: { redfish: await startBmc(stopped, 'pve1') },
    pve2: { webhook: new Secret(`http://127.0.0.1:${port}/plug`) },
  }
  const devices = openDevices(sources, undefined)
  let failedTestCount = 0
  const testPower = (node: string) =>
    devices.testPower(node).catch(async (error: unknown) => {
      if (++failedTestCount === 2) await once(plug.listen(port, '127.0.0.1'), 'listening')
      throw error
    })
  const { start, readRequest } = await stopped.install({ ...devices, testPower })

  const { card, calls } = await start()

  expect(card.state).toBe('ok')
  expect(stopped.switched).toEqual(['pve1', 'pve2'])
  expect(calls).toContain('wakeHost')
  expect(await readRequest()).toBeUndefined()
})

test('a node without a monitor of Ceph is powered on after those that have one', async () => {
  const stopped = await StoppedSite.open()
  stopped.record.nodes[0]!.isCephMonitor = false
  const { start } = await stopped.install()

  expect((await start()).card.state).toBe('ok')
  expect(stopped.switched.slice(0, 3)).toEqual(['pve2', 'pve3', 'pve1'])
})

test('without devices a person is asked for one node, which then wakes the others', async () => {
  const stopped = await StoppedSite.open()
  const { start, readRequest } = await stopped.install(openDevices({}, undefined))

  const starting = start()
  const request = await until(readRequest, 'the request to a person')
  stopped.pressPower('pve2')

  expect(request).toMatchObject({ title: 'Please power on pve1, pve2, pve3', state: 'waiting' })
  expect(request.text).toContain('Wake-on-LAN needs a node that runs.')
  expect((await starting).card.state).toBe('ok')
  expect(await readRequest()).toMatchObject({ title: 'All nodes are on', state: 'ok' })
})

test('nodes that are still going down are powered on once they are off', async () => {
  const stopped = await StoppedSite.open({ upTo: 'guests' })
  stopped.commandNodes()
  const sources = {
    pve1: { redfish: await startBmc(stopped, 'pve1') },
    pve2: { redfish: await startBmc(stopped, 'pve2') },
    pve3: { redfish: await startBmc(stopped, 'pve3') },
  }
  const { start } = await stopped.install(openDevices(sources, undefined))

  const starting = start()
  await until(() => stopped.record.phase === 'starting' || undefined, 'the beginning of the start')
  await stopped.stopNodes()

  const { card } = await starting
  expect([card.state, card.error]).toEqual(['ok', undefined])
  expect(stopped.switched.toSorted()).toEqual(['pve1', 'pve2', 'pve3'])
  expect(stopped.site.listKilled()).toEqual([])
})
