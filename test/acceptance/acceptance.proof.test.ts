import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { parse, stringify } from 'yaml'
import { Reply } from '../../src/simulator/base/reply.ts'
import type { InterceptedCall } from '../../src/simulator/model/intercept.ts'
import { childEnv } from '../fixtures/child-env.ts'
import { expectHarm } from '../harm.ts'
import { isWholeRun } from '../sample.ts'
import { until } from '../until.ts'
import { createBootImage } from './boot-image.ts'
import { pressPowerButton } from './simulated.ts'
import { openTestCluster } from './test-cluster.ts'

const wholeRunTest = test.runIf(isWholeRun)

function startSuite(args: string[], variables = {}) {
  const temporary = mkdtempSync(join(tmpdir(), 'quorum-'))
  const env = { ...process.env, ...childEnv, TMPDIR: temporary, ...variables }
  const child = spawn(process.execPath, ['dist/test/acceptance/run.js', '--language=en', ...args], { env })
  const output = { report: '', terminal: '' }
  child.stdout.setEncoding('utf8').on('data', (text) => (output.report += text))
  child.stderr.setEncoding('utf8').on('data', (text) => (output.terminal += text))
  const ended = once(child, 'close').then(([code]) => ({ code, ...output }))
  onTestFinished(() => {
    child.kill('SIGKILL')
    rmSync(temporary, { recursive: true, force: true, maxRetries: 5 })
  })

  async function waitUntil(isSo: () => boolean) {
    await until(() => isSo() || child.exitCode !== null, 'the suite', 500_000)
    expect(isSo(), output.terminal).toBe(true)
  }
  return {
    child,
    ended,
    temporary,
    waitUntil,
    shows: (text: string) => waitUntil(() => output.terminal.includes(text)),
  }
}

/** The verdict and the note of the step whose title begins so. */
function readRow(report: string, title: string) {
  const [, , verdict, , note] =
    report
      .split('\n')
      .find((line) => line.startsWith(`| ${title}`))
      ?.split(/ ?\| ?/) ?? []
  return `${verdict}: ${note}`
}

wholeRunTest('without a folder, the whole story passes on the simulator, from bare hosts to a drill', async () => {
  const { ended, temporary } = startSuite(['--join', '--drill', 'pve1'])
  const { code, report, terminal } = await ended

  expect(report, terminal).toMatch(/^## Acceptance passed: 17 of 17 steps passed/)
  expect(readRow(report, 'Shut a node down')).toBe('passed: As impact had predicted: 2 moved, 1 stayed down.')
  expect(report).toContain('This run was on the simulator')
  expect(code).toBe(0)
  expect(readdirSync(temporary).filter((name) => name.startsWith('quorum-'))).toEqual([])
})

/** Points the folder's chat, phone, heartbeat and Redis at a server that counts its connections. */
async function configureServices(folder: string) {
  const services = { connections: 0, redisUrl: '' }
  const server = createServer((socket) => {
    services.connections++
    socket.destroy()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`

  const settings = parse(readFileSync(join(folder, 'quorum.yaml'), 'utf8'))
  settings.chat.slack = { botToken: 'xoxb-1', appToken: 'xapp-1', apiUrl: `http://${address}/api/` }
  settings.people[0].ntfy = `http://${address}/phone`
  settings.heartbeat = { url: `http://${address}/beat`, every: '1s' }
  writeFileSync(join(folder, 'quorum.yaml'), stringify(settings))
  services.redisUrl = `redis://${address}`
  appendFileSync(join(folder, 'quorum.env'), `REDIS_URL='${services.redisUrl}'\n`)
  return services
}

test("a run leaves a used cluster as it was, reaches none of the user's services, and reports a difference without names", async () => {
  const { sim, folder, readState } = await openTestCluster(onTestFinished)
  const services = await configureServices(folder)
  sim.cluster.intercept = async ({ path }, carryOut) => {
    const reply = await carryOut()
    return path.endsWith('/status/current') && path.includes('/qemu/')
      ? new Reply({ ...(reply.data as object), planted: 'payroll' })
      : reply
  }
  const before = { state: readState(), files: readdirSync(folder) }

  const { code, report, terminal } = await startSuite([folder, '--yes'], { REDIS_URL: services.redisUrl }).ended

  expect(report, terminal).toMatch(/^## Acceptance passed: 12 of 12 steps passed/)
  expect(code).toBe(0)
  expect({ state: readState(), files: readdirSync(folder) }).toEqual(before)
  expect(services.connections).toBe(0)
  expect(report).toMatch(/^\| `GET \/nodes\/\{node\}\/qemu\/\{vmid\}\/status\/current` \|[^|]*`planted: string`/m)
  expect(report).not.toMatch(
    /pve\d|pvecluster|payroll|intranet|NASAccess|Storage|@|\d+\.\d+\.\d+\.\d+|\w{8}-\w{4}-\w{4}/,
  )
})

/** Only the workers read with the acting token, so a lie to that token misleads Quorum and not the suite. */
const isByActingToken = ({ socket }: InterceptedCall) =>
  Reflect.get(socket, '_httpMessage').req.headers.authorization.includes('!act')

wholeRunTest('a card that claims what did not happen and a guest that is left behind each fail the run', async () => {
  // The run removes its own boot image, although this test keeps it from deleting the VM that has the image inserted.
  expectHarm('volume-erased')
  const { sim, folder, readState, withhold } = await openTestCluster(onTestFinished, { pve: '7.2' })
  withhold('VM.Clone', 'VM.Migrate')
  const before = readState()

  let pretended = {}
  sim.cluster.intercept = async (call, carryOut) => {
    const { method, path, params } = call
    if (method === 'DELETE' && path.endsWith('/qemu/101')) return new Reply(null)
    if (!path.endsWith('/qemu/105/config') || !isByActingToken(call)) return carryOut()
    if (method === 'GET') return new Reply({ ...((await carryOut()).data as object), ...pretended })

    pretended = { memory: params.memory }
    return new Reply(null)
  }
  const { code, report, terminal } = await startSuite([folder, '--yes', '--no-compare']).ended

  expect(readRow(report, 'Paste'), terminal).toBe(
    'failed: The card claims success, but Proxmox does not show that the VM has the new memory.',
  )
  expect(readRow(report, 'Remove')).toBe('failed: Left behind: VM.')
  expect(readRow(report, 'Two people')).toBe('skipped: Missing: VM.Clone.')
  expect(readRow(report, 'Create an HA group')).toMatch(/^skipped: It needs the step: Paste/)
  expect(terminal).toMatch(/VM 101 \(quorum-acceptance-\w+-iso\)\n.*--clean/)
  expect(code).toBe(1)

  delete sim.cluster.intercept
  expect(await startSuite([folder, '--clean', '--yes']).ended).toMatchObject({ code: 0 })
  expect(readState()).toEqual(before)
})

wholeRunTest(
  'after Ctrl-C in a drill, it asks for the power of the node and leaves the cluster as it was',
  async () => {
    const { sim, folder, config, readState, withhold } = await openTestCluster(onTestFinished, { pve: '8.4' })
    withhold('VM.Clone', 'VM.Migrate')
    // The image then lies on one node, as on most clusters with Ceph.
    config.storages.delete('NASAccess')
    const before = readState()

    const suite = startSuite([folder, '--yes', '--drill', 'pve2', '--language=es'])
    await suite.waitUntil(() => sim.cluster.nodes[1]!.power === 'off')
    suite.child.kill('SIGINT')
    await suite.shows('Enciende pve2')
    await pressPowerButton(sim, 'pve2')
    const { code, report, terminal } = await suite.ended

    expect(readRow(report, 'Shut a node down'), terminal).toBe('interrupted: ')
    expect(code, terminal).toBe(2)
    expect(readState()).toEqual(before)
    expect(config.ha.groups.size).toBe(0)
  },
)

test('after a crash, --clean asks, removes what was made, and keeps the cluster that was built', async () => {
  const { sim, folder, config, readState } = await openTestCluster(onTestFinished, { scenario: 'empty' })
  const listVolumes = () => readState().filter((line) => line.includes('volumes'))
  const volumes = listVolumes()

  const hosts = [`--host=${sim.endpoints[1]}`, `--fingerprint=${sim.fingerprints[1]}`]
  const suite = startSuite([folder, '--yes', '--join', ...hosts], { PVE_ROOT_PASSWORD: sim.root.password })
  await suite.waitUntil(() => config.guests.size > 4)
  suite.child.kill('SIGKILL')
  expect((await suite.ended).terminal).toContain('Migrate a running VM (skipped. Missing: shared storage')

  const unanswered = await startSuite([folder, '--clean']).ended
  expect(unanswered).toMatchObject({ code: 1, terminal: expect.stringMatching(/ISO image local:iso\/quorum-.*--yes/s) })
  expect(config.guests.size).toBeGreaterThan(4)

  expect(await startSuite([folder, '--clean', '--yes']).ended).toMatchObject({ code: 0 })
  expect(config.guests.size).toBe(0)
  expect(listVolumes()).toEqual(volumes)
  expect(config.corosync?.nodes.map(({ name }) => name)).toEqual(['pve1', 'pve2'])
})

test('without a yes, it lists its plan and only reads', async () => {
  const { sim, folder } = await openTestCluster(onTestFinished)
  const methods = new Set<string>()
  sim.cluster.intercept = ({ method }, carryOut) => {
    methods.add(method)
    return carryOut()
  }

  const { code, terminal } = await startSuite([folder, '--drill', 'pve2']).ended

  expect(terminal).toMatch(/13\. Shut a node down.*pve2 WILL BE SHUT DOWN.*Answer with --yes/s)
  expect({ code, methods }).toEqual({ code: 1, methods: new Set(['GET']) })
})

test('QEMU boots the image, which switches the VM off at the power button', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-qemu-'))
  writeFileSync(join(folder, 'boot.iso'), createBootImage())
  // Without graphics, the BIOS copies the screen to the serial port.
  const args = '-nodefaults -nographic -m 32 -cdrom boot.iso -serial file:screen -monitor stdio'.split(' ')
  writeFileSync(join(folder, 'screen'), '')
  const qemu = spawn('qemu-system-x86_64', args, { cwd: folder })
  onTestFinished(() => {
    qemu.kill()
    rmSync(folder, { recursive: true })
  })

  await until(() => readFileSync(join(folder, 'screen'), 'latin1').includes('Quorum acceptance test'), 'the boot')
  expect(qemu.exitCode).toBeNull()
  qemu.stdin.write('system_powerdown\n')

  await expect.poll(() => qemu.exitCode).toBe(0)
})
