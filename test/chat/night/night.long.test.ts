import { describe, expect, onTestFinished, test } from 'vitest'
import { isWholeRun } from '../../sample.ts'
import { type Chat, openDiscord, openSlack } from './chats.ts'
import { GuidedInstallation, waitFor } from './guided-installation.ts'

const platforms = [
  { platform: 'Slack', open: openSlack },
  { platform: 'Discord', open: openDiscord },
]

async function openInstallation(open: () => Promise<Chat>, clusters: string[]): Promise<GuidedInstallation> {
  const installation = new GuidedInstallation(await open())
  onTestFinished(() => installation.close())
  for (const cluster of clusters) await installation.setUp(cluster)
  return installation
}

const incidentThread = (chat: Chat, channel: string) => () =>
  chat
    .channel(channel)
    .find(({ text }) => text.includes('pve2'))
    ?.thread() ?? []

/** Somebody without a role is refused, and is told no name of a cluster, a node or a guest. */
async function expectNothingFor(stranger: string, installation: GuidedInstallation): Promise<void> {
  for (const line of ['status', 'vm start 103', 'incident list', 'incident ack', 'job list']) {
    await installation.ask(stranger, line, /⛔.*needs the role/s)
  }
  for (const inexact of ['102', 'what is broken?', 'please start 102', 'asdf'])
    await installation.ask(stranger, inexact, /^\W*(?:⛔|ℹ)/)
  await installation.ask(stranger, 'whoami', /You are/)
  await installation.ask(stranger, 'hello', /Hello|Hi\b/)
  if (installation.chat.completeGuest) expect(await installation.chat.completeGuest(stranger)).toEqual([])

  const shown = installation.chat.direct(stranger).map(({ text }) => text)
  expect(shown.join('\n')).not.toMatch(/\b(?:main|east|pve\d|db1|old1|i-[0-9a-f]{4,})\b/)
}

describe.for(platforms)('$platform', ({ platform, open }) => {
  /** Plays a story on one platform, and on the other only in a whole run. Stories about rights always use both. */
  const testMainlyOn = (mainPlatform: string) => test.runIf(isWholeRun || platform === mainPlatform)

  testMainlyOn('Slack')('after quorum setup, one person handles a failed node from the direct message', async () => {
    const installation = await openInstallation(open, ['main'])
    const { chat } = installation
    const alert = (fits: RegExp) => waitFor(() => chat.direct('ana').slice(0, 1), fits)
    const press = async (button: string, fits: RegExp) => {
      const offering = await alert(new RegExp(`\\[[^\\]]*${button}\\]`))
      return installation.answerTo('ana', () => offering.press('ana', button), fits)
    }
    const thread = incidentThread(chat, 'ops')
    await installation.start()

    installation.failNode('main')
    await alert(/Node pve2 offline/)
    await expectNothingFor('mallory', installation)
    expect(installation.tasks('main')).toEqual([])

    await chat.type('ana', 'ack')
    await alert(/acknowledged by ana/i)
    await installation.ask('ana', 'status', /pve2/)
    await press('If pve2 stays down', /1\. /)
    await press('Power on pve2', /✅.*pve2/)
    await press('Start db1', /✅.*db1/)
    await alert(/resolved/i)

    await waitFor(thread, /ana acknowledged|acknowledged by ana/i)
    await waitFor(thread, /✅.*ana, in a direct message: node wake pve2.*Done: .*pve2/s)
    await waitFor(thread, /✅.*ana, in a direct message: vm start 102.*Done: .*db1/s)
    expect(thread().filter(({ text }) => text.includes('in a direct message'))).toHaveLength(2)
    expect(installation.tasks('main')).toEqual(['qmstart 102'])

    const elsewhere = await installation.answerTo('ana', () => chat.type('ana', 'status', 'random'), /⛔/)
    expect(elsewhere.text).toContain(chat.link('ops'))
    expect(elsewhere.text).not.toContain(chat.target('ops'))
    expect(chat.violations).toEqual([])
  })

  test('with two clusters, direct messages have the roles of the channels of each', async () => {
    const installation = await openInstallation(open, ['main', 'east'])
    const { chat } = installation
    const thread = incidentThread(chat, 'branch')
    await installation.start({
      channels: [
        { cluster: 'main', post: [chat.target('ops')] },
        { cluster: 'east', post: [chat.target('branch')] },
      ],
      roles: [
        { role: 'operator', who: ['ana', chat.group], channels: [chat.target('branch')] },
        { role: 'viewer', who: ['ana'], channels: [chat.target('ops')] },
        { role: 'admin', who: [chat.identity('mallory')], channels: [chat.target('random')] },
      ],
    })

    await installation.ask('ana', 'vm list', /several clusters: main, east/)
    await installation.ask('ana', 'vm start 103 cluster:main', /needs the role operator/)
    await installation.ask('luis', 'vm list cluster:main', /needs the role viewer/)

    installation.failNode('east')
    await waitFor(() => chat.direct('ana'), /Node pve2 offline/)
    await expectNothingFor('mallory', installation)

    // Ana is being alerted about east, and Luis has a role in no other cluster.
    if (chat.completeGuest) expect(await chat.completeGuest('ana')).toContain('103')
    await installation.ask('ana', 'vm start 103', /✅.*old1/)
    await (await installation.ask('luis', 'vm shutdown 103', /\[Confirm\]/)).press('luis', 'Confirm')
    await waitFor(thread, /luis, in a direct message: .*vm shutdown.*Done: /s)

    const question = await installation.answerTo(
      'ana',
      () => chat.fillIn('ana', 'vm delete', { guest: '103' }),
      /\[Confirm\]/,
    )
    expect(question.text).toContain('Expires in 15 min.')
    await question.press('ana', 'Confirm')
    const approval = await waitFor(() => chat.channel('branch'), /old1.*\[Approve\]/s)
    await waitFor(thread, /ana, in a direct message: .*vm delete guest:103.*Waiting: /s)
    await approval.press('luis', 'Approve')
    await waitFor(() => chat.direct('ana'), /✅.*old1.*deleted/)
    await waitFor(thread, /ana, in a direct message: .*vm delete guest:103.*Done: /s)

    expect(installation.tasks('east').sort()).toEqual(['qmdestroy 103', 'qmshutdown 103', 'qmstart 103'])
    expect(installation.tasks('main')).toEqual([])
    expect(chat.channel('ops').filter(({ text }) => text.includes('old1'))).toEqual([])
    expect(chat.violations).toEqual([])
  })

  test("an alert's buttons and thread mean its cluster, also for a student", async () => {
    const installation = await openInstallation(open, ['main', 'east'])
    const { chat } = installation
    const thread = incidentThread(chat, 'ops')
    await installation.start({ classroom: { students: ['ana'] } })
    await installation.ask('ana', 'learn start', /Why converge/)

    installation.failNode('east')
    const alert = await waitFor(() => chat.direct('ana'), /Node pve2 offline.*\[[^\]]*Power on pve2\]/s)
    expect(alert.text).not.toContain('SIMULATED')
    expect((await installation.ask('ana', 'vm list', /web1/)).text).toContain('SIMULATED')

    // Both clusters share this channel.
    const inChannel = await waitFor(() => chat.channel('ops'), /Node pve2 offline/)
    await waitFor(thread, /./)
    await inChannel.reply('ana', 'vm start 103')
    await waitFor(thread, /✅.*old1/)
    expect(installation.tasks('east')).toEqual(['qmstart 103'])

    if (platform === 'Slack') {
      const question = await installation.answerTo('ana', () => alert.reply('ana', 'vm shutdown 103'), /\[Confirm\]/)
      await question.press('ana', 'Confirm')
      await waitFor(thread, /ana, in a direct message: vm shutdown 103.*Done: /s)
      expect(installation.tasks('east')).toContain('qmshutdown 103')
    }

    const woken = await installation.answerTo('ana', () => alert.press('ana', 'Power on pve2'), /✅.*pve2/)
    expect(woken.text).not.toContain('SIMULATED')
    expect(installation.clusters.get('east')!.cluster.nodes[1]!.power).toBe('on')
    expect(installation.tasks('main')).toEqual([])
    expect(chat.violations).toEqual([])
  })

  testMainlyOn('Discord')('a sentence is offered as its plan, which runs after one click or yes', async () => {
    const installation = await openInstallation(open, ['main'])
    const { chat } = installation
    await installation.start()

    const inChannel = await installation.answerTo(
      'ana',
      () => chat.type('ana', 'please turn old1 on', 'ops'),
      /\[Run\]/,
    )
    expect(inChannel.text).toMatch(/^\W*💬.*old1.*vm start/su)
    expect(installation.tasks('main')).toEqual([])
    await inChannel.press('ana', 'Run')
    await waitFor(() => chat.channel('ops'), /✅.*old1.*vm start/s)
    // The offer was for its reader alone, and its change does not make it public.
    expect(chat.channel('ops').filter(({ text }) => text.includes('vm start'))).toHaveLength(1)

    await installation.ask('ana', 'apaga old1', /\[Confirmar\]/)
    await chat.type('ana', 'sí')
    await waitFor(() => chat.direct('ana'), /✅.*old1.*se apagó/)

    expect(installation.tasks('main').sort()).toEqual(['qmshutdown 103', 'qmstart 103'])
    expect(chat.violations).toEqual([])
  })
})
