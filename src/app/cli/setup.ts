import { type Command, Option } from 'commander'
import { readVariables } from '../../config.ts'
import { platforms, type SetupFlags, soloChoices } from '../wizard/context.ts'
import { createFlagDialog } from '../wizard/dialog.ts'
import { runSetup } from '../wizard/run-setup.ts'
import { openTerminalDialog } from '../wizard/terminal-dialog.ts'
import { textsIn } from '../wizard/texts.ts'
import { languageOption } from './terminal-language.ts'

const help = `
In a terminal, whatever the options leave open is asked. Give secrets by their
variables: other users of this machine can see the options of a process.`

export function configure(command: Command): void {
  command
    .addOption(languageOption())
    .option('-y, --yes', 'ask nothing, as without a terminal')
    .optionsGroup('Proxmox:')
    .option('--node <address...>', 'address of a node, or of several')
    .option('--cluster <name>', 'name of the cluster in Quorum; main for the first one')
    .option('--fingerprint <sha256...>', "confirms the node's certificate")
    .option('--ca <file>', 'the authority that has signed it, instead of --fingerprint')
    .option('--user <user>', 'who creates the role and the tokens', 'root@pam')
    .addOption(new Option('--password <password>', 'of that user; it is not saved').env('PVE_ROOT_PASSWORD'))
    .option('--tfa <code>', 'second factor: TOTP code, recovery key or Yubico OTP')
    .option('--token-id <id>', 'use this API token instead of a login: USER@REALM!NAME')
    .addOption(new Option('--token-secret <secret>', 'of that token').env('PVE_TOKEN_SECRET'))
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
    .addHelpText('after', help)
    .action((flags: SetupFlags & { yes?: boolean }) => {
      const translate = textsIn(flags.language)
      const { stdin: input, stdout: output } = process
      const canAsk = input.isTTY && output.isTTY && !flags.yes
      const dialog = canAsk
        ? openTerminalDialog(translate, { input, output })
        : createFlagDialog(translate, console.log)
      return runSetup(flags, dialog, readVariables())
    })
}
