/** Tests the time limit of a call to Slack, which takes ten seconds of real time. */
import { expect, onTestFinished, test } from 'vitest'
import { Gone } from '../../../src/core/cards/sending.ts'
import { read, workspace } from './installation.ts'
import { openSender } from './open-sender.ts'

test('a call that Slack takes and never answers is given up, and the card comes through', async () => {
  const slack = await workspace()
  onTestFinished(() => slack.close())
  const { sender } = openSender(slack)
  const target = `slack:${slack.channels.ops}`
  const posted = await sender.post(
    { key: 'c-1', target, message: { title: 'one', state: 'running' } },
    false,
    undefined,
  )
  const edit = () => sender.edit({ key: 'c-1', target, message: { title: 'two', state: 'ok' } }, posted, undefined)
  slack.hang('chat.update')

  // The delivery retries after any error but `Gone`.
  await expect(edit()).rejects.not.toBeInstanceOf(Gone)
  await edit()

  expect(slack.messages('ops').map(read)).toEqual([expect.stringContaining('two')])
  expect(slack.violations).toEqual([])
})
