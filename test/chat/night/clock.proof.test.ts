import { describe, type TestContext, test } from 'vitest'
import { cutPower, powerOn } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { inWholeRun } from '../../sample.ts'
import { until } from '../../until.ts'
import { type Chat, openDiscord, openSlack, type Shown } from './chats.ts'
import { GuidedInstallation, waitFor } from './guided-installation.ts'

async function startQuorum(chat: Chat, { onTestFinished }: TestContext) {
  const installation = new GuidedInstallation(chat)
  onTestFinished(() => installation.close())
  await installation.setUp('main')
  const quorum = await installation.startProcess()

  const { cluster } = installation.clusters.get('main')!
  return { ...quorum, installation, cluster, pve3: cluster.nodes[2]! }
}

const aboutPve3 = (messages: Shown[]): Shown[] =>
  messages.filter(({ text }) => text.includes('pve3') && /offline|resolved/i.test(text))

describe.concurrent('quorum start', () => {
  test.for([{ platform: 'Slack', open: openSlack }, ...inWholeRun({ platform: 'Discord', open: openDiscord })])(
    'tells $platform once of a dead node and its return, after the clock was set back',
    async ({ open }, context) => {
      const chat = await open()
      const { installation, cluster, pve3, setClockBack, readReadiness } = await startQuorum(chat, context)
      const readers = [() => aboutPve3(chat.channel('ops')), () => aboutPve3(chat.direct('ana'))]
      await installation.ask('ana', 'whoami', /You are/)
      await chat.type('ana', 'vm start 103', 'ops')
      await waitFor(() => chat.channel('ops'), /✅.*old1/)

      await setClockBack()
      cutPower(cluster, pve3)
      for (const read of readers) await waitFor(read, /Node pve3 offline/)

      await setClockBack()
      powerOn(cluster, pve3)
      for (const read of readers) await waitFor(read, /resolved/i)

      // The channel's card is edited. The person on call also gets a new message about the end.
      const countMessages = () => readers.map((read) => read().length)
      await context.expect.poll(countMessages, { timeout: 40_000 }).toEqual([1, 2])
      context.expect(await readReadiness()).toMatchObject({ ok: true })
      context.expect(chat.violations).toEqual([])
    },
  )

  test('shows an alert that stays undelivered in /readyz', async (context) => {
    const chat = await openSlack()
    const { cluster, pve3, readReadiness } = await startQuorum({ ...chat, close: async () => {} }, context)

    await chat.close()
    cutPower(cluster, pve3)
    const isListed = async () => (await readReadiness()).parts.undelivered?.includes(chat.target('ops'))
    await until(isListed, 'the undelivered alert', 150_000)

    context.expect(await readReadiness()).toMatchObject({ ok: false, parts: { 'delivery:slack': false } })
  })
})
