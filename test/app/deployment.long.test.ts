import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { envFilesByRole } from '../../src/config/env-file.ts'
import { loadConfig, type ProcessRole, readVariableFiles } from '../../src/config.ts'
import { example, load, secrets, withCluster } from '../config/files.ts'
import { program } from '../fixtures/test-installation.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
const read = (path: string) => readFileSync(join(root, path), 'utf8')

interface Service {
  build?: string
  command: string
  env_file?: (string | { path: string })[]
  environment?: Record<string, string | number>
  volumes: string[]
  ports?: string[]
  depends_on?: string[]
}

/** A process that starts and finds no Redis address: its command and options are known. */
function expectToStart(words: string[]): void {
  const { stderr } = spawnSync(process.execPath, [join(root, `${program}/src/cli.js`), ...words], {
    encoding: 'utf8',
    env: {},
  })
  expect(stderr, words.join(' ')).toContain('REDIS_URL is not set')
}

/** The process starts with the example's secrets in these files, and needs each of them. */
function expectOnlyNeededSecrets(role: ProcessRole, files: string[]): void {
  const filesOfSecrets = readVariableFiles({ file: example })
  const passed = Object.entries(secrets).filter(([name]) => files.includes(filesOfSecrets.get(name)!))
  const loadWith = (entries: typeof passed) => () =>
    loadConfig({ path: example, role, env: Object.fromEntries(entries) })
  expect(loadWith(passed)).not.toThrow()
  for (const [name] of passed) expect(loadWith(passed.filter(([other]) => other !== name))).toThrow(name)
}

function passedByCompose(service: string): string[] {
  const { env_file }: Service = parse(read('compose.yaml'), { merge: true }).services[service]
  return env_file!.map((file) => (typeof file === 'string' ? file : file.path))
}

function passedBySystemd(unit: string): string[] {
  const text = read('examples/systemd/quorum-.service.d/common.conf') + read(`examples/systemd/${unit}.service`)
  return [...text.matchAll(/^EnvironmentFile=-?\/etc\/quorum\/(.+)$/gm)].map(([, file]) => file!)
}

describe('compose.yaml', () => {
  const { services, volumes } = parse(read('compose.yaml'), { merge: true }) as {
    services: Record<string, Service>
    volumes: Record<string, null>
  }
  const { redis, cli, ...ours } = services

  test('starts a bot and a worker with the files that the guides write', () => {
    expect(Object.keys(ours)).toEqual(['bot', 'worker'])
    for (const { command, env_file, environment, volumes, depends_on } of Object.values(ours)) {
      expectToStart(command.split(' '))
      expect({ env_file, depends_on }).toEqual({
        env_file: ['quorum.env', { path: `${command}.env`, required: false }],
        depends_on: ['redis'],
      })
      expect(environment!.REDIS_URL).toBe('redis://redis:6379')
      expect(volumes).toEqual(['./quorum.yaml:/config/quorum.yaml:ro', './tls:/config/tls:ro', 'data:/data'])
    }
    expect(read('Dockerfile')).toMatch(/QUORUM_CONFIG=\/config\/quorum\.yaml \\\n +QUORUM_DATA=\/data$/m)
  })

  test('builds the image once', () => {
    expect([ours.bot!.build, ours.worker!.build, cli!.build]).toEqual(['.', undefined, undefined])
  })

  test.each(['bot', 'worker'] as const)(
    'gives the %s the secrets of the example that it needs, and no others',
    (role) => expectOnlyNeededSecrets(role, passedByCompose(role)),
  )

  test('lets this machine, and no other, reach the web chat that setup configures', () => {
    const { environment, ports } = ours.bot!
    const config = load(withCluster('chat: { web: { signIn: link } }'), 'bot', {
      QUORUM_WEB_HOST: String(environment!.QUORUM_WEB_HOST),
    })
    expect(config.chat.web!.listen).toEqual({ host: '0.0.0.0', port: 8484 })
    expect(ports).toContain('127.0.0.1:8484:8484')
  })

  test('keeps the data of Redis', () => {
    expect(redis!.command).toContain('--appendonly yes')
    expect(redis!.command).toContain('--maxmemory-policy noeviction')
    expect(redis!.volumes).toEqual(['redis:/data'])
    expect(Object.keys(volumes)).toEqual(['redis', 'data'])
  })
})

test('the systemd units start commands that exist', () => {
  const units = readdirSync(join(root, 'examples/systemd')).filter((name) => name.endsWith('.service'))
  expect(units).toHaveLength(3)
  for (const unit of units) {
    const [, command] = read(`examples/systemd/${unit}`).match(
      /^ExecStart=\/usr\/bin\/node \/opt\/quorum\/dist\/src\/cli\.js (.+)$/m,
    )!
    expectToStart(command!.split(' '))
  }
})

test.each([
  ['quorum-bot', 'bot'],
  ['quorum-worker', 'worker'],
  ['quorum-root', 'root-worker'],
] as const)('the unit %s gets the secrets of the example that it needs, and no others', (unit, role) => {
  expectOnlyNeededSecrets(role, passedBySystemd(unit))
})

test('systemd and compose.yaml pass the files that a process would read itself', () => {
  const { bot, worker, tool } = envFilesByRole
  expect(['bot', 'worker', 'cli'].map(passedByCompose)).toEqual([bot, worker, tool])
  expect(['quorum-bot', 'quorum-worker'].map(passedBySystemd)).toEqual([bot, worker])
  expect(passedBySystemd('quorum-root')).toEqual(envFilesByRole['root-worker'])
})

test.each(['web', 'worker'])('the process %s of the Procfile does not start with a key of its own', (type) => {
  const words = parse(read('Procfile'))[type].split(' ').slice(1)
  const { status, stderr } = spawnSync(process.execPath, words, { cwd: root, encoding: 'utf8', env: {} })
  expect({ status, stderr }).toEqual({ status: 1, stderr: expect.stringContaining('QUORUM_KEY is not set') })
})
