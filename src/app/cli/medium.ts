/**
 * The `quorum medium NODE` command, which prints the shell command that builds the boot medium for an unattended
 * Proxmox installation.
 *
 * The output contains the node's installation token, which is a secret.
 */
import type { Command } from 'commander'
import { loadConfig, loadKey, readEnvironment } from '../../config.ts'
import { CliError } from '../cli-error.ts'

export function configure(command: Command): void {
  command.action(async (name: string) => {
    const config = loadConfig({ role: 'tool' })
    const names = config.hosts.filter(({ install }) => install).map((host) => host.name)
    if (!names.includes(name)) {
      const known = names.length > 0 ? `Known: ${names.join(', ')}.` : 'No node under hosts: has install:.'
      throw new CliError(`There is no unattended installation for ${name}. ${known}`)
    }

    const { installUrl, mediumCommand } = await import('../install.ts')
    const { RecordCrypto } = await import('../../engine/store/record-crypto.ts')
    const url = installUrl(config)
    if (url === undefined) throw new CliError('http.install has no address that a node can reach: add url: https://…')

    const { dataDir } = readEnvironment()
    console.log(mediumCommand(config, url, name, new RecordCrypto(loadKey({ dataDir }))))
  })
}
