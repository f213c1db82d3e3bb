import { setTimeout as delay } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { defineWorker } from '../../../src/core/worker.ts'
import { currentSendCheck } from '../../../src/proxmox/http/send-check.ts'
import { asVerified } from '../../commands/fixtures/fake-steps.ts'
import { shortTakeoverMs } from '../../fixtures/test-installation.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { newToyState, toyCommands } from '../../fixtures/toy-commands.ts'
import { toyInstallation } from '../../fixtures/toy-installation.ts'
import { startGuestWorker } from '../../fixtures/toy-workers.ts'

test('a change that first reads for longer than the lock of its job is made in the first run', async () => {
  const testRedis = await TestRedis.start()
  onTestFinished(() => testRedis.close())

  const events: string[] = []
  const send = async () => {
    events.push('read')
    await delay(shortTakeoverMs + 1000)
    currentSendCheck()!()
    events.push('write')
  }
  const texts = { steps: { set: 'Set it' }, done: 'It is set' }
  const toy = defineWorker({
    steps: ['set'],
    payload: z.unknown(),
    locks: () => [],
    text: { en: texts, es: texts },
    async run({ step }) {
      const isDone = async () => events.includes('write')
      await step.change('set', { call: 'PUT /setting', isDone, send })
      return asVerified({})
    },
  })

  const commands = toyCommands(startGuestWorker(), newToyState())
  const installation = toyInstallation(testRedis, { workers: { toy }, commands })
  const id = await installation.order({ worker: 'toy', payload: {}, title: 'Set', id: 'j-1', card: 'c-1' })
  installation.worker({ ports: { takeoverMs: shortTakeoverMs } })
  await installation.ended(id)

  expect(events).toEqual(['read', 'write'])
})
