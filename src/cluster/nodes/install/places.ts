/**
 * The time zones and countries that Proxmox's installer accepts: `UTC` and the zones of zone.tab, and the codes of
 * ISO 3166-1. It stops at any other, after it has used up its answer file.
 *
 * Node knows more names, such as `US/Eastern` and `uk`, and calls some zones by their old names.
 */

const renamedZones = new Map(
  Object.entries({
    'Africa/Asmera': 'Africa/Asmara',
    'America/Buenos_Aires': 'America/Argentina/Buenos_Aires',
    'America/Catamarca': 'America/Argentina/Catamarca',
    'America/Coral_Harbour': 'America/Atikokan',
    'America/Cordoba': 'America/Argentina/Cordoba',
    'America/Godthab': 'America/Nuuk',
    'America/Indianapolis': 'America/Indiana/Indianapolis',
    'America/Jujuy': 'America/Argentina/Jujuy',
    'America/Louisville': 'America/Kentucky/Louisville',
    'America/Mendoza': 'America/Argentina/Mendoza',
    'Asia/Calcutta': 'Asia/Kolkata',
    'Asia/Katmandu': 'Asia/Kathmandu',
    'Asia/Rangoon': 'Asia/Yangon',
    'Asia/Saigon': 'Asia/Ho_Chi_Minh',
    'Atlantic/Faeroe': 'Atlantic/Faroe',
    'Etc/UTC': 'UTC',
    'Europe/Kiev': 'Europe/Kyiv',
    'Pacific/Enderbury': 'Pacific/Kanton',
    'Pacific/Ponape': 'Pacific/Pohnpei',
    'Pacific/Truk': 'Pacific/Chuuk',
  }),
)

export const toInstallerZone = (zone: string): string => renamedZones.get(zone) ?? zone

/** Whether the installer accepts the zone once `toInstallerZone` has spelled it. */
export function hasInstallerZone(zone: string): boolean {
  const zones = Intl.supportedValuesOf('timeZone').filter((name) => !name.startsWith('Etc/'))
  return ['UTC', ...zones.map(toInstallerZone)].includes(toInstallerZone(zone))
}

/** Regions that Node knows, and to which ISO 3166-1 has assigned no code. */
const otherRegions = 'ac cp cq dg ea eu ez ic qo ta un xa xb xk zz'.split(' ')

export function isInstallerCountry(code: string): boolean {
  if (!/^[a-z]{2}$/.test(code) || otherRegions.includes(code)) return false

  const region = code.toUpperCase()
  const isKnown = new Intl.DisplayNames('en', { type: 'region', fallback: 'none' }).of(region) !== undefined
  const isCurrentCode = new Intl.Locale(`und-${region}`).region === region
  return isKnown && isCurrentCode
}
