/**
 * The `quorum setup` command, which connects Quorum to Proxmox and a chat platform and writes `quorum.yaml`. This file
 * only defines the flags. The wizard itself is `runSetup`.
 */
import { type Command, Option } from 'commander'
import { readVariables } from '../../config.ts'
import { platforms, type SetupFlags, soloChoices } from '../wizard/context.ts'
import { createFlagDialog } from '../wizard/dialog.ts'
import { runSetup } from '../wizard/run-setup.ts'
import { openTerminalDialog } from '../wizard/terminal-dialog.ts'
import { textsIn } from '../wizard/texts.ts'
import { addAccessOptions } from './access-options.ts'

export function configure(command: Command): void {
  addAccessOptions(command, 'who creates the role and the tokens')
    .option('--node <address...>', 'address of a node, or of several')
    .option('--cluster <name>', 'name of the cluster in Quorum; main for the first one')
    .option('--screens', 'give VM.Console to the acting token: it allows typing as well as looking')
    .option('--no-screens', 'do not give it, and do not ask; a token that has it keeps it')
    .optionsGroup('Chat:')
    .addOption(new Option('--chat <platform>', 'by default the one whose token is given').choices(platforms))
    .option('--admin <person>', 'name or ID of the admin')
    .option('--colleague <person...>', 'an operator, who shares on-call; NAME:viewer or NAME:admin for another role')
    .addOption(
      new Option('--solo <how>', 'where nobody else could approve: wait, or type the name').choices(soloChoices),
    )
    .option('--channel <channel>', 'name, link or ID of the channel for alerts and commands')
    .addOption(new Option('--slack-bot-token <token>', 'xoxb-…').env('SLACK_BOT_TOKEN'))
    .addOption(new Option('--slack-app-token <token>', 'xapp-…').env('SLACK_APP_TOKEN'))
    .option('--slack-api-url <url>', 'a stand-in for Slack; ends in /api/')
    .addOption(new Option('--discord-token <token>', 'of the bot').env('DISCORD_TOKEN'))
    .option('--discord-server <server>', 'name or ID, if the bot is in several')
    .option('--discord-api-url <url>', 'a stand-in for Discord; ends in /api')
    .action((flags: SetupFlags) => {
      const translate = textsIn(flags.language)
      const { stdin: input, stdout: output } = process
      const isInteractive = input.isTTY && output.isTTY && !flags.yes
      // Without a terminal or with `--yes`, the flags answer the wizard's questions, and a missing one is an error.
      const dialog = isInteractive
        ? openTerminalDialog(translate, { input, output })
        : createFlagDialog(translate, console.log)
      return runSetup(flags, dialog, readVariables())
    })
}
