import { readFile } from 'node:fs/promises'
import { describe, expect, test } from 'vitest'
import { Unavailable, UserError } from '../../../src/core/errors.ts'
import { type JobEvent, type JobState, maxJobAttempts, transition } from '../../../src/engine/jobs/job-state.ts'

const refused = new UserError('no-space')
const unavailable = new Unavailable('proxmox-unreachable', { service: 'Proxmox main' })

const cases: [from: string, event: JobEvent, to: JobState['name'], attempt?: number][] = [
  ['queued', { type: 'needs-root' }, 'waiting-for-root'],
  ['queued', { type: 'lock-held', lock: 'main:guest:100', holder: 'j-1' }, 'waiting-for-lock'],
  ['queued', { type: 'locks-acquired' }, 'running'],
  ['queued', { type: 'ended-before', as: 'ok' }, 'ended-before'],
  ['running', { type: 'finished', outcome: {} }, 'ok'],
  ['running', { type: 'finished', outcome: { warnings: ['no backup yet'] } }, 'warning'],
  ['running', { type: 'error', error: unavailable }, 'retrying'],
  ['running', { type: 'error', error: unavailable }, 'failed', maxJobAttempts],
  ['running', { type: 'error', error: refused }, 'failed'],
  ['running', { type: 'plan-changed' }, 'plan-changed'],
  ['running', { type: 'answered', answer: { title: 'VM 100 is running already' } }, 'ok'],
  ['running', { type: 'cancelled' }, 'cancelled'],
  ['running', { type: 'ended-before', as: 'no-space' }, 'ended-before'],
]

describe('a job', () => {
  test.each(cases)('that is %s, after %o: %s', (_from, event, to, attempt = 1) => {
    expect(transition(attempt, event).name).toBe(to)
  })

  test('goes the ways that are drawn in docs/develop/architecture.md', async () => {
    const page = await readFile(new URL('../../../docs/develop/architecture.md', import.meta.url), 'utf8')
    const kebab = (name: string) => name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
    const drawn = [...page.matchAll(/^ {2}(\w+) --> (\w+): ([\w-]+)/gm)].map(
      ([, from, to, event]) => `${kebab(from!)} ${event} ${kebab(to!)}`,
    )
    for (const [from, { type }, to] of cases) expect(drawn).toContain(`${from} ${type} ${to}`)
  })
})

test.each([
  [{}, 'info', 'ok'],
  [{ state: 'ok' }, 'ok', 'ok'],
  [{ state: 'failed' }, 'failed', 'warning'],
] as const)('a job that replans into the answer %j shows it as %s, as when it is typed', (answer, state, name) => {
  const event = { type: 'answered', answer: { title: 'No guest matches', ...answer } } as const
  expect(transition(1, event)).toMatchObject({ name, answer: { state } })
})
