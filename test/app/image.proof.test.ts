import { execFile, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { chmod, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { type AddressInfo, connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { TestInstallation, until } from '../fixtures/test-installation.ts'
import { Chat } from '../fixtures/web-chat.ts'
import { Buildah } from './image/buildah.ts'
import { buildWithoutContainer, type ContainerSetup, type Launcher } from './image/dockerfile.ts'
import { manualPages } from './manual-pages.ts'

const checkout = join(import.meta.dirname, '../..')
const buildTimeoutMs = 600_000

let folder: string
let buildah: Buildah
let buildahState: { canRun: true } | { canRun: false; reason: string }

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'quorum-image-'))
  try {
    buildah = await Buildah.openWithBaseImage(folder, checkout)
    buildahState = { canRun: true }
    console.log('The image is built and started with buildah.')
  } catch (error) {
    buildahState = { canRun: false, reason: (error as Error).message }
    console.log(`Only the lines of the build stage are run, because buildah cannot run here: ${buildahState.reason}`)
  }
}, buildTimeoutMs)

afterAll(async () => {
  if (buildahState.canRun) await buildah.removeImages()
  await rm(folder, { recursive: true, force: true })
}, buildTimeoutMs)

/**
 * A simulated cluster and a Redis, both over TCP, because the image's user may not open the socket of a private Redis.
 */
async function startSurroundings(): Promise<{ installation: TestInstallation; setup: ContainerSetup }> {
  const installation = await TestInstallation.start({ speed: 100 })
  onTestFinished(() => installation.close())
  const redisProxy = createServer((socket) =>
    pipeline(socket, connect(installation.redis.socketPath), socket, () => {}),
  )
  await once(redisProxy.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void redisProxy.close())

  const { endpoints, readToken, token, fingerprints } = installation.sim
  const config = {
    clusters: [{ name: 'main', endpoints, tokens: { read: readToken, act: token }, tls: { fingerprints } }],
    roles: [{ role: 'admin', who: ['web:admin'] }],
    chat: { web: { listen: '127.0.0.1:0', signIn: 'none' } },
    http: { listen: '127.0.0.1:0', monitoring: { listen: '127.0.0.1:0' } },
  }
  const configFolder = join(folder, 'config')
  await mkdir(configFolder)
  await writeFile(join(configFolder, 'quorum.yaml'), JSON.stringify(config))
  await chmod(configFolder, 0o755)
  await chmod(join(configFolder, 'quorum.yaml'), 0o644)

  const redisUrl = `redis://127.0.0.1:${(redisProxy.address() as AddressInfo).port}`
  return {
    installation,
    setup: { configFolder, env: { REDIS_URL: redisUrl, QUORUM_KEY: randomBytes(32).toString('hex') } },
  }
}

/** Returns the first line of the log that matches. */
async function startProcess(commandLine: string[], env: NodeJS.ProcessEnv, readyLine: RegExp): Promise<string> {
  const [program = '', ...args] = commandLine
  const child = spawn(program, args, { cwd: folder, env, stdio: ['ignore', 'pipe', 'pipe'] })
  // The output closes only when the process in the container has ended too.
  const closed = once(child, 'close')
  onTestFinished(async () => {
    child.kill('SIGTERM')
    await closed
  })
  let log = ''
  for (const output of [child.stdout, child.stderr]) {
    output.on('data', (text) => {
      log += text
    })
  }
  return until(() => {
    if (child.exitCode !== null) throw new Error(`${args.at(-1)} ended with ${child.exitCode}:\n${log}`)
    return readyLine.exec(log)?.[0]
  }, String(readyLine))
}

async function expectToCreateVm({ commandLine, env }: Launcher, installation: TestInstallation): Promise<void> {
  const { url } = JSON.parse(await startProcess(commandLine(), env, /^.*"msg":"web chat".*\n/m))
  await startProcess(commandLine(['worker']), env, /worker ready/)
  expect(await (await fetch(url)).text()).toContain('<html')

  const chat = new Chat(url)
  await chat.say('admin', 'vm create first node:pve2')
  await chat.card(({ state, title }) => state === 'ok' && title.includes('(first) created on pve2'), 'the new VM')
  expect(await (await fetch(`${installation.sim.control}/api/lab`)).text()).toContain('"first"')
}

/** Runs the image's Node with a script in place of dist/src/cli.js, the last word of the entry point. */
async function expectManual({ commandLine, env }: Launcher): Promise<void> {
  const [program = '', ...args] = commandLine([])
  const root = join(args.pop()!, '../../..')
  const paths = manualPages.map((page) => join(root, page))
  const listMissing = 'process.argv.slice(1).filter((path) => !fs.existsSync(path)).join()'

  const { stdout } = await promisify(execFile)(program, [...args, '--print', listMissing, ...paths], { env })
  expect(stdout.trim(), 'pages that the image lacks').toBe('')
}

test('buildah builds the image, whose bot and worker create a VM', { timeout: buildTimeoutMs }, async ({ skip }) => {
  skip(!buildahState.canRun, 'buildah cannot run here')
  const { installation, setup } = await startSurroundings()
  const image = await buildah.build(checkout, setup)
  await expectManual(image)
  await expectToCreateVm(image, installation)
})

test('without buildah, the lines of the build stage make a bot and a worker that create a VM', {
  timeout: buildTimeoutMs,
}, async ({ skip }) => {
  skip(buildahState.canRun, 'buildah has run these lines')
  const { installation, setup } = await startSurroundings()
  const image = await buildWithoutContainer(checkout, folder, setup)
  await expectManual(image)
  await expectToCreateVm(image, installation)
})
