/**
 * Validates time zones and country codes for Proxmox's installer, which accepts `UTC`, the zones in zone.tab and the
 * ISO 3166-1 codes. It aborts on anything else, and by then it has used up its one-time answer file.
 *
 * We can't rely on Node.js alone, because it accepts more names (such as `US/Eastern` and `uk`) and still uses the old
 * names of some zones.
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

/** Returns whether the installer accepts the time zone, after conversion by `toInstallerZone`. */
export function hasInstallerZone(zone: string): boolean {
  const zones = Intl.supportedValuesOf('timeZone').filter((name) => !name.startsWith('Etc/'))
  return ['UTC', ...zones.map(toInstallerZone)].includes(toInstallerZone(zone))
}

/** Region codes that Node.js knows but that aren't officially assigned in ISO 3166-1. */
const nonIsoRegions = 'ac cp cq dg ea eu ez ic qo ta un xa xb xk zz'.split(' ')

export function isInstallerCountry(code: string): boolean {
  if (!/^[a-z]{2}$/.test(code) || nonIsoRegions.includes(code)) return false

  const region = code.toUpperCase()
  const isKnown = new Intl.DisplayNames('en', { type: 'region', fallback: 'none' }).of(region) !== undefined
  // `Intl.Locale` replaces aliases and obsolete codes, such as `UK` with `GB`.
  const isCurrentCode = new Intl.Locale(`und-${region}`).region === region
  return isKnown && isCurrentCode
}
