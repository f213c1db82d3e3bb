/**
 * Defines the options that `quorum setup` and `quorum check` share for trusting a node's certificate and logging in.
 */
import { type Command, Option } from 'commander'
import { languageOption } from './terminal-language.ts'

const help = `
In a terminal, whatever the options leave open is asked. Give secrets by their
variables: other users of this machine can see the options of a process.`

/** Adds the shared options. Any options added afterwards also appear in the "Proxmox" group of the help. */
export const addAccessOptions = (command: Command, userDescription: string): Command =>
  command
    .addOption(languageOption())
    .option('-y, --yes', 'ask nothing, as without a terminal')
    .optionsGroup('Proxmox:')
    .option('--fingerprint <sha256...>', "confirms the node's certificate")
    .option('--ca <file>', 'the authority that has signed it, instead of --fingerprint')
    .option('--user <user>', userDescription, 'root@pam')
    .addOption(new Option('--password <password>', 'of that user; it is not saved').env('PVE_ROOT_PASSWORD'))
    .option('--tfa <code>', 'second factor: TOTP code, recovery key or Yubico OTP')
    .option('--token-id <id>', 'use this API token instead of a login: USER@REALM!NAME')
    .addOption(new Option('--token-secret <secret>', 'of that token').env('PVE_TOKEN_SECRET'))
    .addHelpText('after', help)
