import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { afterAll, expect, test } from 'vitest'
import { Chat, program, until } from '../fixtures/test-installation.ts'

/** Who the lab's page speaks as until somebody else is chosen, and who approves what that person asks for. */
const person = 'admin'
const approver = 'operator'

/** The lines that the README types into each lab, by the options of `npm run lab`. */
function linesByLab(markdown: string): Map<string, string[]> {
  const labs = new Map<string, string[]>()
  let typed: string[] = []
  for (const [, block] of markdown.matchAll(/^```\n([\s\S]*?)^```$/gm)) {
    for (const line of block!.trimEnd().split('\n')) {
      const start = /^npm run lab(?: -- (.*))?$/.exec(line)
      if (start) {
        typed = labs.get(start[1] ?? '') ?? []
        labs.set(start[1] ?? '', typed)
      } else if (line.startsWith('/pve ')) typed.push(line)
    }
  }
  return labs
}

const tours = linesByLab(readFileSync(new URL('../../README.md', import.meta.url), 'utf8'))
const labs: ChildProcess[] = []
const folders: string[] = []

afterAll(async () => {
  const running = labs.filter(({ exitCode }) => exitCode === null)
  const ended = running.map((lab) => once(lab, 'exit'))
  for (const lab of running) lab.kill('SIGTERM')
  await Promise.all(ended)
  await Promise.all(folders.map((folder) => rm(folder, { recursive: true, force: true })))
})

async function startLab(options: string[]): Promise<Chat> {
  const folder = await mkdtemp(join(tmpdir(), 'quorum-readme-'))
  folders.push(folder)
  const { REDIS_URL: _redis, QUORUM_CONFIG: _config, ...env } = process.env
  const lab = spawn(process.execPath, [`${program}/src/cli.js`, 'lab', '--port', '0', '--speed', '20', ...options], {
    env: { ...env, QUORUM_DATA: folder },
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  labs.push(lab)
  const printed: string[] = []
  createInterface({ input: lab.stdout! }).on('line', (line) => printed.push(line))
  const url = await until(
    () => printed.map((line) => /Open\s+(http:\S+)/.exec(line)?.[1]).find(Boolean),
    'the lab',
    120_000,
  )
  return new Chat(url)
}

/** Types a line, confirms and approves what it asks for, and returns the card once nothing more happens to it. */
async function type(chat: Chat, line: string) {
  const before = new Set((await chat.messages()).map(({ id }) => id))
  await chat.say(person, line)
  const decided = new Set<string>()
  return chat.card(
    ({ state, thread, incident, event, actions = [] }, { id, revision }) => {
      if (before.has(id) || thread || incident || event || state === 'queued' || state === 'running') return false
      const asked = actions.find((action) => action.id === 'confirm' || action.id === 'approve')?.id
      if (asked === undefined) return true
      if (!decided.has(`${revision}`)) void chat.click(asked === 'approve' ? approver : person, id, asked)
      decided.add(`${revision}`)
      return false
    },
    `an answer to ${line}`,
    'general',
    120_000,
  )
}

test('the README types into a lab of each kind, and no remark stands behind a line', () => {
  expect([...tours.keys()]).toEqual(['', '--scenario empty'])
  for (const lines of tours.values()) {
    expect(lines.length).toBeGreaterThan(4)
    for (const line of lines) expect(line).not.toMatch(/\s{2}|#/)
  }
})

test.concurrent.each([...tours])(
  'every line works as printed, in its order: npm run lab %s',
  async (options, lines) => {
    const chat = await startLab(options === '' ? [] : options.split(' '))
    for (const line of lines) {
      const { message } = await type(chat, line)
      expect(message.error, line).toBeUndefined()
      expect(['ok', 'info', 'warning'], `${line}: ${message.title}`).toContain(message.state)
    }
  },
  300_000,
)
