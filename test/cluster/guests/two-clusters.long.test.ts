/** The main job on `test`, beside a running cluster `main` with the same cluster name, node names and VMIDs. */
import { expect, test } from 'vitest'
import { createProxmoxWriter } from '../../../src/proxmox/client.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { type RunningSim, startSim } from '../../../src/simulator/sim.ts'
import { addVm } from '../../commands/fixtures/example-cluster.ts'
import { RedfishStandIn } from '../../features/drills/redfish-stand-in.ts'
import { TestInstallation } from '../../fixtures/test-installation.ts'
import { Channel, fieldOf, guestsOf } from './installation.ts'

const listHosts = ({ cluster, endpoints, root }: RunningSim) =>
  cluster.nodes.map(({ name, certificate }, i) => ({
    name,
    endpoint: endpoints[i],
    tls: { fingerprints: [certificate.fingerprint] },
    password: root.password,
  }))

async function startMain(): Promise<RunningSim> {
  const sim = await startSim({ port: 0, seed: 1, speed: 20 })
  const { endpoints, token, ca } = sim
  const proxmox = createProxmoxWriter({ cluster: 'main', endpoints, auth: { token }, tls: { ca } })
  await Promise.all([100, 101, 102].map((vmid) => addVm(proxmox, vmid, `shop${vmid}`, { node: 'pve2', running: true })))
  await proxmox.close()
  return sim
}

/** The entries of `main` are from the time when it was the only cluster, so most of them name none. */
function configure(main: RunningSim, switchOfMain: RedfishStandIn, { sim, folder }: TestInstallation) {
  const reach = ({ endpoints, readToken, token }: RunningSim) => ({
    endpoints,
    tokens: { read: readToken, act: token },
  })
  const redfish = { url: switchOfMain.url, ...switchOfMain.login, tls: { fingerprints: [switchOfMain.fingerprint] } }
  const newHosts = listHosts(sim).slice(1)
  return {
    clusters: [
      { name: 'main', ...reach(main), tls: { fingerprints: main.fingerprints } },
      { name: 'test', ...reach(sim), tls: { ca: `${folder}/ca.pem` }, root: sim.root },
    ],
    hosts: [...listHosts(main), ...newHosts.map((host) => ({ ...host, cluster: 'test' }))],
    power: {
      'main/pve2': { redfish },
      pve3: { redfish },
      'test/pve2': { webhook: `${sim.control}/api/lab/nodes/pve2` },
    },
    roles: [{ role: 'admin', who: ['web:admin', 'web:operator'] }],
  }
}

test('the main job on the second cluster sends the first no write', async ({ onTestFinished }) => {
  const main = await startMain()
  onTestFinished(() => main.close())
  const writesToMain: string[] = []
  main.cluster.intercept = ({ method, path }, carryOut) => {
    if (method !== 'GET') writesToMain.push(`${method} ${path}`)
    return carryOut()
  }
  const switchOfMain = await RedfishStandIn.start({ isOn: true })
  onTestFinished(() => switchOfMain.close())

  const installation = await TestInstallation.start({ speed: 50, scenario: 'azuay' })
  onTestFinished(() => installation.close())
  const settings = configure(main, switchOfMain, installation)
  await installation.localWorker('two', settings, { root: true, tempo: 4 })

  const channel = new Channel(await installation.bot('two', settings))
  const type = (line: string) => channel.type(`${line} cluster:test`)
  const succeed = async (line: string) => {
    const card = await type(line)
    expect(['ok', 'warning'], `${line}: ${JSON.stringify(card)}`).toContain(card.state)
    return card
  }
  const { cluster } = installation.sim
  const configOfMain = main.cluster.nodes[0]!.config
  const listMembers = (sim: RunningSim) => sim.cluster.nodes[0]!.config.corosync?.nodes.map(({ name }) => name)

  await succeed(`cluster create ${configOfMain.corosync!.name} first:pve1`)
  await succeed('cluster join pve2')
  await succeed('cluster join pve3')
  expect(listMembers(installation.sim)).toEqual(listMembers(main))

  await succeed('storage add nas type:nfs server:172.16.1.20 export:/volume1/NASAccess content:iso,images')
  await succeed('vm create win1 preset:windows-11 iso:Win11.iso node:pve2')
  await succeed('vm start win1')
  await succeed('vm create base disk:8G node:pve1')
  await succeed('vm template base')
  await succeed('vm create web1 template:base node:pve2 memory:1G')
  expect(guestsOf(installation).map(({ vmid }) => vmid)).toEqual([100, 101, 102])

  await type('ha group create campus nodes:pve2:2,pve1:1')
  await succeed('ha add win1 group:campus')
  await succeed('ha add web1 group:campus')

  const doctor = await type('doctor')
  expect(doctor.state).toBe('failed')
  expect(fieldOf(doctor, 'Next step: power: pve3')).toContain('power: { "main/pve3": … }')
  expect((await type('drill run pve3 kind:power')).error).toMatchObject({
    code: 'ambiguous-entry',
    hint: expect.stringContaining('"test/pve3"'),
  })

  // HA takes over both VMs.
  await cluster.clock.advance(60)
  expect(fieldOf(await type('drill run pve2 kind:power --explain'), 'Cluster')).toBe('test')
  await succeed('drill run pve2 kind:power')
  expect((await type('drill report')).title).toMatch(/passed/i)

  cutPower(cluster, cluster.nodes[2]!)
  await cluster.clock.advance(30)
  expect((await type('node wake pve3')).error?.code).toBe('ambiguous-entry')
  await succeed('cluster remove pve3 unplugged:yes')

  expect(listMembers(installation.sim)).toEqual(['pve1', 'pve2'])
  expect(listMembers(main)).toEqual(['pve1', 'pve2', 'pve3'])
  expect(writesToMain).toEqual([])
  expect(switchOfMain.requestCount).toBe(0)
})
