/** The release script in a small repository of its own, whose recorders and checks are scripts of one line. */
import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'

const fixtures = 'test/engine/store/releases'
const recorder = `require('node:fs').writeFileSync('${fixtures}/' + process.argv[2], require('${'../'.repeat(5)}package.json').version)`

function createRepository(checks: string) {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-release-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
  const git = (...args: string[]) => execFileSync('git', args, { cwd: folder, encoding: 'utf8' }).trim()

  for (const path of ['src/tooling', 'src/engine/store/redis-server.mjs']) {
    cpSync(path, join(folder, path), { recursive: true })
  }
  const identity = { name: 'quorum', version: '0.9.0' }
  write('package.json', JSON.stringify({ ...identity, scripts: { build: 'true' } }))
  write('package-lock.json', JSON.stringify({ ...identity, lockfileVersion: 3, packages: { '': identity } }))
  write('CHANGELOG.md', '# Changelog\n\n## 0.10.0, unreleased\n')
  write('.gitignore', '*.tgz\n')
  write('.ci/run', checks)
  write(`${fixtures}/v0.9.0`, '0.9.0')
  write(`dist/${fixtures}/record.js`, recorder)

  git('init', '--quiet')
  const settings = {
    'user.name': 'test',
    'user.email': 'test@lab.test',
    'commit.gpgsign': 'false',
    'tag.gpgsign': 'false',
  }
  for (const setting of Object.entries(settings)) git('config', ...setting)
  git('add', '.')
  git('commit', '--quiet', '-m', 'Begin')

  const release = (...args: string[]) =>
    spawnSync(process.execPath, ['src/tooling/run.mjs', 'release', ...args], { cwd: folder, encoding: 'utf8' })
  return { folder, write, git, release }
}

test('the tag has the version, the date and the recordings, which the checks have seen', () => {
  const { folder, git, release } = createRepository(`test -f ${fixtures}/v0.10.0-office`)
  expect(release('0.10.0')).toMatchObject({ status: 0 })

  expect(git('status', '--porcelain')).toBe('')
  expect(git('describe')).toBe('v0.10.0')
  expect(git('show', 'v0.10.0:CHANGELOG.md')).toMatch(/## 0\.10\.0, \d{4}-\d\d-\d\d$/)
  expect(git('show', `v0.10.0:${fixtures}/v0.10.0-office`)).toBe('0.10.0')
  expect(existsSync(join(folder, 'quorum-0.10.0.tgz'))).toBe(true)
  expect(release('0.10.0').stderr).toContain('The tag v0.10.0 exists')
})

test('a failed check leaves no release, and keeps what somebody has written meanwhile', () => {
  const { folder, git, release } = createRepository('echo mine > notes.txt; exit 1')
  expect(release('0.10.0')).toMatchObject({ status: 1, stderr: expect.stringContaining('This failed: bash .ci/run') })

  expect(git('status', '--porcelain')).toBe('?? notes.txt')
  expect([git('tag'), git('log', '--format=%s')]).toEqual(['', 'Begin'])
  expect(readFileSync(join(folder, 'package.json'), 'utf8')).toContain('0.9.0')
})

test('what is not ready is refused with the next step', () => {
  const { write, release } = createRepository('exit 0')
  expect(release().stderr).toContain('Name the version')
  expect(release('0.8.0').stderr).toContain('0.8.0 is below 0.9.0')
  expect(release('0.11.0').stderr).toContain('needs the heading "## 0.11.0, unreleased"')
  write('notes.txt', 'mine')
  expect(release('0.10.0').stderr).toContain('Commit or remove these changes first:\n?? notes.txt')
})
