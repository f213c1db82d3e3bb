/**
 * An end-to-end scenario of Quorum's main use case, which tests can run on any chat platform. Starting from three
 * standalone simulated hosts, chat commands build a cluster, add storage, create a VM, put it under HA and run a
 * failover drill.
 */
import { expect, onTestFinished } from 'vitest'
import { guestsOf } from '../cluster/guests/installation.ts'
import type { Person } from '../fixtures/person.ts'
import { TestInstallation } from '../fixtures/test-installation.ts'
import { addThesisStorages } from '../fixtures/thesis-site.ts'
import { until } from '../until.ts'

/** The chat platform to test on. It has two admins: the first sends the commands and the second approves them. */
export interface Platform {
  /** The `chat` section of the configuration. */
  chat: object
  admins: string[]
  /** Returns the first admin's client. `webUrl` is the address of the bot's web chat, if that is enabled. */
  signIn(webUrl: string | undefined): Pick<Person, 'type'>
  /** The requests from the bot that broke the platform's rules. */
  violations: readonly string[]
}

/** Starts three simulated standalone hosts, plus a bot and a worker with root access in this process. */
async function startQuorum({ chat, admins, signIn }: Platform) {
  const installation = await TestInstallation.start({ scenario: 'azuay', speed: 50, transport: 'tls' })
  onTestFinished(() => installation.close())

  const { cluster, control, endpoints, fingerprints, root } = installation.sim
  const hosts = cluster.nodes.map(({ name }, i) => ({
    name,
    endpoint: endpoints[i],
    tls: { fingerprints: [fingerprints[i]] },
    password: root.password,
  }))
  const power = Object.fromEntries(hosts.map(({ name }) => [name, { webhook: `${control}/api/lab/nodes/${name}` }]))
  const settings = { hosts, power, chat, roles: [{ role: 'admin', who: admins }] }
  await installation.localWorker('main-job', settings, { root: true, tempo: 10 })
  const bot = await installation.bot('main-job', settings, { tempo: 10 })

  return { installation, admin: signIn(bot.web) }
}

export async function expectMainJobDone(open: () => Promise<Platform>): Promise<void> {
  const platform = await open()
  const { installation, admin } = await startQuorum(platform)
  const [, pve2, pve3] = installation.sim.cluster.nodes
  const findVm = () => guestsOf(installation).find(({ name }) => name === 'web1')

  /** Sends a command and expects the reply to start with a success or warning icon. */
  async function succeed(line: string): Promise<string> {
    const text = await admin.type(line)
    expect(text, line).toMatch(/^\W{0,5}(?:✅|⚠)/u)
    return text
  }

  await succeed('cluster create campus first:pve1')
  await succeed('cluster join pve2')
  await succeed('cluster join pve3')
  expect(pve3!.config.corosync?.nodes.map(({ name }) => name)).toEqual(['pve1', 'pve2', 'pve3'])

  for (const line of addThesisStorages) await succeed(line)
  await succeed('vm create base iso:debian-12.iso disk:Storage:8G node:pve1 memory:1G')
  expect(guestsOf(installation)[0]?.keys.ide2).toMatch(/^NASAccess:iso\/debian-12\.iso/)

  await succeed('vm template base')
  await succeed('vm create web1 template:base node:pve2')
  expect(findVm()?.process?.keys.scsi0).toMatch(/^Storage:vm-101-/)

  await succeed('ha group create campus nodes:pve2:2,pve3:1')
  await succeed('ha add web1 group:campus')
  expect([...pve3!.config.ha.rules.keys()]).toEqual(['campus'])

  expect(await succeed('drill run pve2 kind:shutdown')).toMatch(/passed/i)
  const startsOnPve3 = pve3!.tasks.filter(({ type, exitstatus }) => type === 'qmstart' && exitstatus === 'OK')
  expect(startsOnPve3.map(({ id }) => Number(id))).toEqual([findVm()?.vmid])
  expect(pve2!.power).toBe('on')
  await until(() => findVm()?.process, 'the VM to run')

  expect(platform.violations).toEqual([])
}
