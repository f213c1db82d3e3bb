/**
 * Defines the subcommands of the `quorum` CLI, and only loads the one that is used.
 *
 * The chat SDKs and the simulator are slow to load, and `quorum --help` needs none of them. So this file only has each
 * subcommand's name and summary. Its options and action are in a separate file, which is imported once it has been
 * chosen.
 */
import { Command } from 'commander'
import { readVersion } from '../../version.ts'
import type { Preparation } from './prepare-environment.ts'

interface Subcommand {
  /**
   * The name and arguments, as `[optional]` or `<required>`. Nested subcommands are defined in the subcommand's file.
   */
  usage: string
  summary: string
  /** Imports the file that adds the options and action. Only called when needed, so `quorum sim` loads no chat code. */
  load: () => Promise<{ configure(command: Command): void }>
  /**
   * What to prepare first. The lab uses `nothing`, so that it never gets a real installation's secrets from quorum.env.
   */
  needs: Preparation | 'nothing'
  /** Set for the subcommands that `quorum lab` starts, which users don't run themselves. */
  isHidden?: boolean
}

/** Every subcommand of `quorum`. To add one, add a row and a file that exports `configure`. */
const subcommands: readonly Subcommand[] = [
  {
    usage: 'check [address]',
    summary: 'Look at a Proxmox cluster once, without changing or saving anything',
    needs: 'nothing',
    load: () => import('./check.ts'),
  },
  {
    usage: 'setup',
    summary: 'Connect Proxmox and a chat: writes quorum.yaml and the files with its secrets',
    needs: 'nothing',
    load: () => import('./setup.ts'),
  },
  {
    usage: 'start',
    summary: 'Run the bot and a worker, with a private Redis unless REDIS_URL is set',
    needs: 'env-file',
    load: () => import('./start.ts'),
  },
  {
    usage: 'bot',
    summary: 'Connect the chats: answer people and deliver messages',
    needs: 'running-redis',
    load: () => import('./bot.ts'),
  },
  {
    usage: 'worker',
    summary: 'Run jobs on Proxmox and watch the clusters',
    needs: 'running-redis',
    load: () => import('./worker.ts'),
  },
  {
    usage: 'lab',
    summary: 'Run a bot, a worker and a simulated cluster',
    needs: 'nothing',
    load: () => import('./lab.ts'),
  },
  {
    usage: 'class',
    summary: 'Teach the course from this machine: each student gets a simulated cluster',
    needs: 'nothing',
    load: () => import('./class.ts'),
  },
  {
    usage: 'sim',
    summary: 'Run only the simulated cluster, and print how to reach it',
    needs: 'nothing',
    load: () => import('./sim.ts'),
  },
  {
    usage: 'doctor',
    summary: 'Check the whole installation',
    needs: 'stored-redis',
    load: () => import('./doctor.ts'),
  },
  {
    usage: 'register',
    summary: 'Add Quorum to Slack or Discord: register slack, register discord',
    needs: 'env-file',
    load: () => import('./register.ts'),
  },
  {
    usage: 'audit',
    summary: 'Check, list or export the audit trail: quorum audit verify',
    needs: 'stored-redis',
    load: () => import('./audit.ts'),
  },
  {
    usage: 'backup [file]',
    summary: "Save Quorum's own data to a file or into a folder: jobs, incidents, schedules, the audit trail",
    needs: 'stored-redis',
    load: () => import('./backup.ts'),
  },
  {
    usage: 'restore <file>',
    summary: 'Restore a file that quorum backup wrote',
    needs: 'any-redis',
    load: () => import('./restore.ts'),
  },
  {
    usage: 'secret',
    summary: 'Enter a secret for a job: quorum secret set HANDLE',
    needs: 'running-redis',
    load: () => import('./secret.ts'),
  },
  {
    usage: 'web-login <name>',
    summary: 'Print a link to sign in to the web chat',
    needs: 'stored-redis',
    load: () => import('./web-login.ts'),
  },
  {
    usage: 'medium <node>',
    summary: 'Print how to prepare the medium for an unattended installation',
    needs: 'env-file',
    load: () => import('./medium.ts'),
  },
  {
    usage: 'docs',
    summary: 'Write the reference pages in docs/ (development)',
    needs: 'nothing',
    load: () => import('./docs.ts'),
  },
  {
    usage: 'lab-bot',
    summary: 'The bot of quorum lab',
    needs: 'nothing',
    load: () => import('./lab-process.ts'),
    isHidden: true,
  },
  {
    usage: 'lab-worker',
    summary: 'The worker of quorum lab',
    needs: 'nothing',
    load: () => import('./lab-process.ts'),
    isHidden: true,
  },
]

export function createProgram(): Command {
  const program = new Command('quorum')
    .description('Quorum is a chat-ops bot for Proxmox VE. Options of a command: quorum COMMAND --help')
    .version(readVersion())
    .helpCommand(false)
    .showHelpAfterError()

  const loaders = new Map<string, Subcommand['load']>()
  for (const { usage, summary, needs, load, isHidden = false } of subcommands) {
    const command = program.command(usage, { hidden: isHidden }).description(summary)
    loaders.set(command.name(), load)

    if (needs === 'nothing') continue
    command.hook('preAction', async () => (await import('./prepare-environment.ts')).prepareEnvironment(command, needs))
  }

  // Commander runs this hook before it parses the subcommand's options, so we can still add them.
  return program.hook('preSubcommand', async (_program, command) => {
    const { configure } = await loaders.get(command.name())!()
    configure(command)
  })
}
