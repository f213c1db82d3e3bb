import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Card } from '../../src/core/cards/outbox.ts'
import { PveFault } from '../../src/simulator/base/fault.ts'
import { CommandHarness } from '../commands/fixtures/harness.ts'
import { until } from '../until.ts'

let harness: CommandHarness
beforeAll(async () => {
  harness = await CommandHarness.open({ scenario: 'pair', speed: 0 })
  await harness.sim.cluster.clock.advance(60)
})
afterAll(() => harness.close())

const findNote = (): Card | undefined =>
  [...harness.outbox.cards.values()].find(({ message }) =>
    /(?:Waiting for|Esperando a) Proxmox/.test(JSON.stringify(message)),
  )

/** Proxmox answers nothing until a card says that Quorum waits for it. */
async function whileHeld<T>(act: () => Promise<T>, fault?: PveFault): Promise<{ note: Card; result: T }> {
  const noted = until(findNote, 'the note', 30_000)
  harness.sim.cluster.intercept = (_call, carryOut) => noted.then(() => (fault ? Promise.reject(fault) : carryOut()))
  const [note, result] = await Promise.all([noted, act()])
  delete harness.sim.cluster.intercept

  expect(findNote()).toBeUndefined()
  expect(harness.reported).toEqual([])
  return { note, result }
}

test('a slow list of bridges does not stop a migration', async () => {
  harness.sim.cluster.intercept = async ({ path }, carryOut) => {
    if (path.endsWith('/network')) await sleep(2100)
    return carryOut()
  }
  expect((await harness.say('vm migrate web pve2 local:true --explain')).title).toMatch(/^Plan only/)
})

test('a sentence gets a note that does not quote it, and then its offer', async () => {
  const { note, result } = await whileHeld(() => harness.say('por favor apaga web', 'ana', 'es'))
  expect(note.message).toEqual({ title: 'Esperando a Proxmox…', state: 'running' })
  expect(result).toMatchObject({ key: note.key, title: expect.stringContaining('web') })
})

test('the answer to a button replaces its note', async () => {
  const { key, actions } = await harness.say('vm show web')
  const { note, result } = await whileHeld(() => harness.click(key, actions![0]!.id))
  expect(note).toMatchObject({ thread: key, message: { state: 'running' } })
  expect(result.reply?.title).toContain('web')
})

test('a question keeps its buttons during the note, and is as before if the plan fails', async () => {
  const { key, ...question } = await harness.say('vm stop web')
  const confirm = () => harness.click(key, 'confirm')
  const { note, result } = await whileHeld(confirm, new PveFault(500, 'broken'))
  expect(note).toMatchObject({ key, message: { state: question.state, actions: question.actions } })
  expect(result.message).toEqual(question)

  expect((await whileHeld(confirm)).result.message.state).toBe('queued')
})

test('a form that was sent gets the note', async () => {
  const { key } = await harness.say('vm show')
  const { note, result } = await whileHeld(() => harness.click(key, 'form.submit', 'operator', { guest: 'db' }))
  expect([note.key, result.message.title]).toEqual([key, expect.stringContaining('db')])
})
