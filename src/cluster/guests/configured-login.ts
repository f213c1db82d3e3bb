/**
 * Formats the IP address and login user from a guest's configuration for the reply to `vm show`.
 *
 * Only a guest agent can report a VM's real address, and many cloud images don't have one. The configuration shows what
 * cloud-init was told to set, but that may since have been changed inside the guest, so we label the fields
 * "configured".
 */
import { defineTexts, type Language } from '../../core/language.ts'
import { type Field, optionalField } from '../../core/message.ts'
import { quoteForShell } from '../../core/shell.ts'
import { parseFixedAddresses } from './config/nics.ts'
import { parseConfig } from './config/parse.ts'
import type { GuestFacts } from './guest.ts'

const texts = defineTexts({
  en: {
    address: 'Configured address',
    login: 'Configured login',
    user: 'Configured user',
    nodeOffline: 'unknown: Proxmox shows the configuration of a guest only while its node answers',
  },
  es: {
    address: 'Dirección configurada',
    login: 'Acceso configurado',
    user: 'Usuario configurado',
    nodeOffline: 'desconocida: Proxmox solo muestra la configuración de un guest mientras su nodo responde',
  },
})

type Facts = Pick<GuestFacts, 'guest' | 'config'>

/**
 * Returns the static addresses of the guest's network cards, without prefix lengths (`10.0.0.5`, not `10.0.0.5/24`).
 */
export function listConfiguredAddresses(facts: Facts): string[] {
  const { guest, config } = facts
  if (guest.template) return []
  if (guest.kind === 'qemu' && !usesCloudInitSettings(facts, 'network')) return []

  // A VM can keep `ipconfig1` after its card `net1` has been removed.
  const addressesOfExistingNics = parseFixedAddresses(config).filter(({ key }) => config[key] !== undefined)
  return addressesOfExistingNics.map(({ cidr }) => cidr.slice(0, cidr.indexOf('/')))
}

/**
 * Builds the address field and either an `ssh` command or the user name. `reported` holds the addresses that the guest
 * itself reports. If there are any, the configured address field is omitted.
 */
export function describeConfiguredLogin(facts: Facts, reported: readonly string[], language: Language): Field[] {
  const { guest, config } = facts
  const labels = texts[language]
  const configured = listConfiguredAddresses(facts)
  const fields = optionalField(labels.address, reported.length === 0 && configured.join(', '))

  const user = config.ciuser
  if (user === undefined || guest.template || !usesCloudInitSettings(facts, 'user')) return fields

  // Use a configured address for the login, and only one that the guest confirms if it reports any. An agent also
  // reports addresses that are useless from outside, such as Docker's.
  const address = configured.find((candidate) => reported.length === 0 || reported.includes(candidate))
  // All Windows OS types start with `w`, such as `win11`, `w2k8` and `wxp`.
  const isWindows = config.ostype?.startsWith('w') === true
  if (address === undefined || isWindows) return [...fields, { name: labels.user, value: user }]
  return [...fields, { name: labels.login, value: `\`ssh ${quoteForShell(`${user}@${address}`)}\`` }]
}

/** Explains why no address is shown while the guest's node is offline: Quorum doesn't cache guest configurations. */
export const describeUnreadAddress = (language: Language): Field => ({
  name: texts[language].address,
  value: texts[language].nodeOffline,
})

/**
 * Returns whether these cloud-init settings take effect. They need a cloud-init drive, and a snippet overrides them.
 */
function usesCloudInitSettings({ config }: Facts, part: 'user' | 'network'): boolean {
  const { cloudInit, snippets } = parseConfig(config)
  return cloudInit !== undefined && !snippets.some((snippet) => snippet.part === part)
}
