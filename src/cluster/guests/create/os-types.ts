/** Display names for the `ostype` codes of VMs. Container types, such as `debian`, are readable as they are. */
const osNames: Record<string, string> = {
  l24: 'Linux 2.4',
  l26: 'Linux',
  solaris: 'Solaris',
  w2k: 'Windows 2000',
  wxp: 'Windows XP',
  w2k3: 'Windows Server 2003',
  w2k8: 'Windows Server 2008',
  wvista: 'Windows Vista',
  win7: 'Windows 7',
  win8: 'Windows 8 / Server 2012',
  win10: 'Windows 10 / Server 2016, 2019',
  win11: 'Windows 11 / Server 2022, 2025',
}

export const nameOsType = (ostype: string): string => osNames[ostype] ?? ostype
