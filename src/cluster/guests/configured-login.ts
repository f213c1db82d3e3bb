/**
 * Shows the address and the user in a guest's configuration, as fields of the card of `vm show`.
 *
 * Only a guest agent can report a VM's real address, and many cloud images have none. The configuration says what
 * cloud-init was told to set, which the system inside may have changed since. So the fields are marked as configured.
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

/** Returns the fixed addresses of the guest's network cards, without their prefix lengths. */
export function listConfiguredAddresses(facts: Facts): string[] {
  const { guest, config } = facts
  if (guest.template) return []
  if (guest.kind === 'qemu' && !reachesCloudInit(facts, 'network')) return []

  const ofExistingCards = parseFixedAddresses(config).filter(({ key }) => config[key] !== undefined)
  return ofExistingCards.map(({ cidr }) => cidr.slice(0, cidr.indexOf('/')))
}

/** Builds the fields. `reported` has the addresses that the guest itself reports, which replace the configured ones. */
export function describeConfiguredLogin(facts: Facts, reported: readonly string[], language: Language): Field[] {
  const { guest, config } = facts
  const labels = texts[language]
  const configured = listConfiguredAddresses(facts)
  const fields = optionalField(labels.address, reported.length === 0 && configured.join(', '))

  const user = config.ciuser
  if (user === undefined || guest.template || !reachesCloudInit(facts, 'user')) return fields

  // An agent also reports addresses that are useless outside the guest, such as Docker's, so the login never uses
  // those.
  const address = configured.find((candidate) => reported.length === 0 || reported.includes(candidate))
  const isWindows = config.ostype?.startsWith('w') === true
  if (address === undefined || isWindows) return [...fields, { name: labels.user, value: user }]
  return [...fields, { name: labels.login, value: `\`ssh ${quoteForShell(`${user}@${address}`)}\`` }]
}

/** Says why a guest whose node is off shows no address. Quorum keeps no copy of a guest's configuration. */
export const describeUnreadAddress = (language: Language): Field => ({
  name: texts[language].address,
  value: texts[language].nodeOffline,
})

/** Returns whether these settings reach the VM. They need a cloud-init drive, and a snippet replaces them. */
function reachesCloudInit({ config }: Facts, part: 'user' | 'network'): boolean {
  const { cloudInit, snippets } = parseConfig(config)
  return cloudInit !== undefined && !snippets.some((snippet) => snippet.part === part)
}
