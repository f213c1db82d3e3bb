import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { inWholeRun } from '../sample.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))

/**
 * A small project with the real set-up and compiler, and a program of its own. `npm` is replaced by a script that
 * fails.
 */
let project: string
const write = (path: string, content: string) => {
  mkdirSync(dirname(join(project, path)), { recursive: true })
  writeFileSync(join(project, path), content)
}

const cli = `
import { spawn } from 'node:child_process'

const [name, action, code] = process.argv.slice(2)
if (action === 'exit') process.exit(Number(code))
spawn('sh', ['-c', 'trap "" INT TERM; while :; do sleep 60; done'], { stdio: 'inherit' })
process.on('SIGINT', () => process.exit(42))
process.on('SIGTERM', () => process.exit(43))
console.log(\`\${name} runs with Redis \${process.env.REDIS_URL ?? 'private'}\`)
`

beforeAll(() => {
  project = mkdtempSync(join(tmpdir(), 'quorum-setup-'))
  for (const path of ['src/engine/store/redis-server.mjs', 'src/tooling', 'package.json', 'package-lock.json']) {
    cpSync(join(root, path), join(project, path), { recursive: true })
  }
  mkdirSync(join(project, 'node_modules'))
  for (const path of ['.package-lock.json', 'oxc-transform', '@oxc-transform']) {
    symlinkSync(join(root, 'node_modules', path), join(project, 'node_modules', path))
  }
  write('npm-cli.js', `console.log('npm is called with', ...process.argv.slice(2)); process.exit(9)`)
  write('src/cli.ts', cli)
  write('commands/ping.ts', 'export default {}\n')
  write('workers/ping.ts', 'export default {}\n')
  write('src/page/style.css', 'body { color: black }')
})

const readIfThere = (path: string) => (existsSync(join(project, path)) ? readFileSync(join(project, path), 'utf8') : '')

afterAll(() => rmSync(project, { recursive: true, force: true }))

const setUp = (args: string[], env: Record<string, string> = {}) =>
  start(process.execPath, ['src/tooling/run.mjs', ...args], env)

function start(program: string, args: string[], env: Record<string, string>) {
  return spawn(program, args, {
    cwd: project,
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, npm_execpath: join(project, 'npm-cli.js'), ...env },
  })
}

async function run(...args: string[]): Promise<{ code: number; out: string; err: string }> {
  const child = setUp(args)
  const [out, err, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')])
  return { code, out, err }
}

describe('what cannot run says so in one sentence', () => {
  test.each([[['toString']], ...inWholeRun<[string[]]>([['labb']], [[]])])('the command %j', async (args) => {
    const { code, out, err } = await run(...args)
    expect({ code, out }).toEqual({ code: 1, out: '' })
    expect(err).toBe(
      `Unknown command "${args[0] ?? ''}": use one of lab, test, test:long, bench, proof, acceptance, pictures, build, release.\n`,
    )
  })
})

test('a Redis that is too old stops the lab before anything is installed or built', async () => {
  write('old/redis-server', '#!/bin/sh\necho "Redis server v=6.0.16 sha=00000000:0"\n')
  chmodSync(join(project, 'old/redis-server'), 0o755)
  symlinkSync('redis-server', join(project, 'old/valkey-server'))

  const child = setUp(['lab'], { PATH: `${project}/old:${process.env.PATH}` })
  expect(await text(child.stderr)).toMatch(/^Quorum needs Redis 6\.2 or newer.* is version 6\.0\.16: install .*\n$/)
})

describe('the build', () => {
  test('is made once, and again when a source changes, comes or goes', async () => {
    expect((await run('build')).err).toBe('Building …\n')
    expect(await run('build')).toEqual({ code: 0, out: '', err: '' })
    write('src/more.ts', 'export const more = 1\n')
    expect((await run('build')).err).toBe('Building …\n')
    expect(existsSync(join(project, 'dist/src/more.js'))).toBe(true)
    rmSync(join(project, 'src/more.ts'))
    expect((await run('build')).err).toBe('Building …\n')
    expect(existsSync(join(project, 'dist/src/more.js'))).toBe(false)
    expect(await run('build')).toEqual({ code: 0, out: '', err: '' })
  })

  test('brings back what is gone from dist, and what lies beside the TypeScript', async () => {
    await run('build')
    rmSync(join(project, 'dist/src/cli.js'))
    rmSync(join(project, 'dist/src/page/style.css'))
    expect((await run('build')).code).toBe(0)
    expect(existsSync(join(project, 'dist/src/cli.js'))).toBe(true)
    expect(readFileSync(join(project, 'dist/src/page/style.css'), 'utf8')).toBe('body { color: black }')
    expect(existsSync(join(project, 'dist/src/tooling/run.mjs'))).toBe(false)
  })

  test('compiles only what changed', async () => {
    await run('build')
    const output = join(project, 'dist/src/cli.js')
    const before = statSync(output).mtimeMs
    write('src/more.ts', 'export const more = 2\n')
    await run('build')
    expect(statSync(output).mtimeMs).toBe(before)
    rmSync(join(project, 'src/more.ts'))
  })

  test('stops at a syntax error, every time, until it is corrected', async () => {
    write('src/wrong.ts', 'export const wrong = = 1\n')
    for (const _ of [1, 2]) {
      const { code, err } = await run('lab', 'exit', '0')
      expect(code).toBe(1)
      expect(err).toContain('src/wrong.ts')
      expect(err).toContain('The build failed: see the errors above.\n')
    }
    rmSync(join(project, 'src/wrong.ts'))
    expect((await run('lab', 'exit', '0')).code).toBe(0)
  })
})

describe('the packages', () => {
  const lock = () => JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8'))

  afterEach(() => cpSync(join(root, 'package-lock.json'), join(project, 'package-lock.json')))

  test('are installed when package-lock.json asks for another one; npm that fails is quoted', async () => {
    const wanted = lock()
    wanted.packages['node_modules/zod'].version = '0.0.1'
    write('package-lock.json', JSON.stringify(wanted))
    const { code, out, err } = await run('build')
    expect({ code, out }).toEqual({ code: 1, out: '' })
    expect(err).toContain('Installing packages (npm) …')
    expect(err).toContain('npm could not install the packages:\nnpm is called with ci --include=dev')
  })

  test("of a fresh clone are asked for by their address on the user's registry, and then in the usual way", async () => {
    const [modules, aside] = [join(project, 'node_modules'), join(project, 'aside')]
    renameSync(modules, aside)
    onTestFinished(() => renameSync(aside, modules))
    write('.npmrc', '')
    write(
      'mirror/npm-cli.js',
      `import { appendFileSync, readFileSync } from 'node:fs'
      if (process.argv[2] === 'config') console.log('https://mirror.example/npm/')
      else {
        const { packages } = JSON.parse(readFileSync(process.argv.at(-1).replace('--prefix=', '') + '/package-lock.json'))
        appendFileSync('asked', (packages['node_modules/@slack/bolt'].resolved ?? 'no address') + ';')
        process.exit(9)
      }`,
    )
    await once(setUp(['build'], { npm_execpath: join(project, 'mirror/npm-cli.js') }), 'exit')

    const { version } = lock().packages['node_modules/@slack/bolt']
    expect(readIfThere('asked')).toBe(`https://mirror.example/npm/@slack/bolt/-/bolt-${version}.tgz;no address;`)
    expect(existsSync(join(project, 'dist/packages'))).toBe(false)
  })

  test('of other platforms may be missing', async () => {
    const wanted = lock()
    wanted.packages['node_modules/@other/native'] = { version: '1.0.0', optional: true, os: ['plan9'], cpu: ['pdp11'] }
    write('package-lock.json', JSON.stringify(wanted))
    expect((await run('build')).out).not.toContain('Installing')
  })
})

describe('the command', () => {
  /** `closed`: nobody holds the output any more, neither the command nor what it started. */
  async function running(env: Record<string, string> = {}, child = setUp(['lab'], env)) {
    const closed = once(child, 'close')
    let said = ''
    for await (const chunk of child.stdout.setEncoding('utf8').iterator({ destroyOnReturn: false })) {
      said += chunk
      if (said.includes('lab runs')) break
    }
    child.stdout.resume()
    return { child, closed, said }
  }

  test('gets the arguments, and its exit code is ours', async () => {
    expect((await run('lab', 'exit', '5')).code).toBe(5)
  })

  test.each([['SIGINT', 42], ...inWholeRun(['SIGTERM', 43], ['SIGHUP', 43])] as const)(
    'is told of %s, and nothing that it left behind stays',
    async (signal, code) => {
      const { child, closed } = await running()
      child.kill(signal)
      expect(await closed).toEqual([code, null])
    },
  )

  test('started by "npm run" ends when npm is told to', async () => {
    const { child, closed } = await running({}, start('npm', ['run', 'lab'], {}))
    child.kill('SIGTERM')
    expect(await closed).toEqual([43, null])
  })

  test('with --watch, is built again when a source changes, also after a mistake', async () => {
    const { child, closed } = await running({}, setUp(['lab', '--watch']))
    const built = (code: string) => expect.poll(() => readIfThere('dist/src/watched.js')).toContain(code)
    write('src/watched.ts', 'export const watched = 1\n')
    await built('watched = 1')
    write('src/watched.ts', 'export const watched = = 2\n')
    await once(child.stderr, 'data')
    write('src/watched.ts', 'export const watched = 3\n')
    await built('watched = 3')
    rmSync(join(project, 'src/watched.ts'))
    child.kill('SIGTERM')
    expect(await closed).toEqual([43, null])
  })

  test('gets the Redis that is named', async () => {
    const { child, closed, said } = await running({ REDIS_URL: 'redis://127.0.0.1:1' })
    child.kill('SIGTERM')
    await closed
    expect(said).toContain('lab runs with Redis redis://127.0.0.1:1')
  })
})
