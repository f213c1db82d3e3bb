import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { loadConfig, type ProcessRole } from '../../src/config.ts'
import { example, secrets } from '../config/files.ts'
import { program } from '../fixtures/test-installation.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
const read = (path: string) => readFileSync(join(root, path), 'utf8')

interface Service {
  build?: string
  command: string
  env_file?: string
  environment?: Record<string, string | number>
  volumes: string[]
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

/** The process starts without the withheld secrets of the example, and needs each of the others. */
function expectOnlyNeededSecrets(role: ProcessRole, withheldNames: string[]): void {
  const passed = Object.entries(secrets).filter(([name]) => !withheldNames.includes(name))
  const loadWith = (entries: typeof passed) => () =>
    loadConfig({ path: example, role, env: Object.fromEntries(entries) })
  expect(loadWith(passed)).not.toThrow()
  for (const [name] of passed) expect(loadWith(passed.filter(([other]) => other !== name))).toThrow(name)
}

function blankedByCompose(service: string): string[] {
  const { environment } = parse(read('compose.yaml'), { merge: true }).services[service]
  return Object.keys(environment).filter((name) => environment[name] === '')
}

function unsetBySystemd(unit: string): string[] {
  const lines = read(`examples/systemd/${unit}.service`).matchAll(/^UnsetEnvironment=(.+)$/gm)
  return [...lines].flatMap(([, names]) => names!.split(' '))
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
      expect({ env_file, depends_on }).toEqual({ env_file: 'quorum.env', depends_on: ['redis'] })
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
    (role) => expectOnlyNeededSecrets(role, blankedByCompose(role)),
  )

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
  expectOnlyNeededSecrets(role, unsetBySystemd(unit))
})

test('systemd withholds the same secrets as compose.yaml, also those that the example only mentions', () => {
  expect(unsetBySystemd('quorum-bot').sort()).toEqual(blankedByCompose('bot').sort())
  expect(unsetBySystemd('quorum-worker').sort()).toEqual(blankedByCompose('worker').sort())
  const botSecrets = blankedByCompose('worker').filter((name) => !name.endsWith('_ROOT_PASSWORD'))
  expect(unsetBySystemd('quorum-root').sort()).toEqual(botSecrets.sort())
})

test.each(['web', 'worker'])('the process %s of the Procfile does not start with a key of its own', (type) => {
  const words = parse(read('Procfile'))[type].split(' ').slice(1)
  const { status, stderr } = spawnSync(process.execPath, words, { cwd: root, encoding: 'utf8', env: {} })
  expect({ status, stderr }).toEqual({ status: 1, stderr: expect.stringContaining('QUORUM_KEY is not set') })
})
