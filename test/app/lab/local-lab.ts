/**
 * Runs the equivalent of `quorum lab` (a simulated cluster, a bot and a worker) inside the test's process. Starting the
 * lab's three real processes would take longer than testing most pages of the manual.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Command } from 'commander'
import { type TestContext, vi } from 'vitest'
import { addSimulatorOptions } from '../../../src/app/cli/simulator-options.ts'
import { languageOption } from '../../../src/app/cli/terminal-language.ts'
import { buildLabOptions } from '../../../src/app/lab/lab-process.ts'
import { isClustered, startLabSite } from '../../../src/app/lab/lab-site.ts'
import { startLocalBot, startLocalWorker } from '../../fixtures/bot-and-worker.ts'
import { listLabArguments } from '../../fixtures/lab-tour.ts'
import type { OtherChat } from '../../fixtures/lone-host.ts'
import { Chat } from '../../fixtures/web-chat.ts'
import { connectAllByPipes } from '../../simulator/piped-nodes.ts'

/**
 * Starts the lab and returns a client for its web chat. Everything is shut down when the test finishes.
 * @param options command-line options, as for `npm run lab`
 * @param other another chat platform to connect the bot to
 */
export async function startLocalLab(
  options: string,
  onTestFinished: TestContext['onTestFinished'],
  other?: OtherChat,
): Promise<Chat> {
  const folder = await mkdtemp(join(tmpdir(), 'quorum-lab-'))
  onTestFinished(() => rm(folder, { recursive: true, force: true }))
  vi.stubEnv('QUORUM_DATA', folder).stubEnv('QUORUM_CONFIG', undefined).stubEnv('LOG_LEVEL', 'silent')
  if (other) {
    const { platform, settings, admins } = other
    const roles = [{ role: 'admin', who: admins.map((id) => `${platform}:${id}`) }]
    const file = join(folder, 'quorum.json')
    await writeFile(file, JSON.stringify({ chat: { [platform]: settings }, roles }))
    vi.stubEnv('QUORUM_CONFIG', file)
  }

  const command = addSimulatorOptions(new Command()).addOption(languageOption()).exitOverride()
  const { sim, settings, close } = await startLabSite(command.parse(listLabArguments(options), { from: 'user' }).opts())
  onTestFinished(close)
  // Connect the bot and the worker to the simulated nodes in-process instead of over the network.
  if (isClustered(sim)) connectAllByPipes(sim)

  const labTime = () => Math.round(sim.cluster.clock.now() * 1000)
  const [bot, worker] = await Promise.all([
    startLocalBot({}, buildLabOptions('bot', settings, labTime)),
    startLocalWorker({}, { ...buildLabOptions('worker', settings, labTime), root: true }),
  ])
  onTestFinished(async () => void (await Promise.all([bot.close(), worker.close()])))
  return new Chat(bot.web!)
}
