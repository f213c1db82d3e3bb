/** The texts, phrases and examples of `access realm add`. */

import type { Example, Phrases } from '../../../src/core/command.ts'
import { defineTexts } from '../../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Add an Active Directory or LDAP server as a realm',
    act: 'Add a realm',
    aliases: [],
    args: {
      realm: 'Name of the realm: accounts are called ana@NAME',
      type: 'Active Directory (ad) or LDAP (ldap)',
      server: 'Address of the server',
      server2: 'Second server, used when the first does not answer',
      domain: 'Active Directory domain: school.example',
      base: 'Base DN: dc=school,dc=example',
      attribute: 'LDAP attribute with the user name, such as uid',
      bind: 'Account that reads the directory. You enter its password outside of the chat',
      mode: 'ldaps, ldap+starttls, or ldap (not encrypted)',
      port: 'Port. Default: the standard port',
      verify: "Verify the server's certificate",
      filter: 'LDAP filter: only these accounts',
      default: 'Select this realm by default at login',
      comment: 'Comment, shown at login',
    },
    strings: {
      title: 'Add realm {realm} ({type}, {server})',
      secret: 'entered outside of the chat',
      password: 'Password',
      open: 'mode:ldap sends all passwords over the network without encryption.',
      unverified: 'Without verification, anybody on the network can pretend to be the server and read the passwords.',
      anonymous: 'Without bind: the server must allow anonymous queries; most servers do not.',
      rightless: 'New accounts have no permissions until somebody gives them a role: access grant.',
      untried: 'This version of Proxmox VE cannot test the connection first.',
      clickFill: 'Fill in: {fields}; then Add',
    },
    errors: {
      'realm-taken': { says: 'Realm {realm} already exists ({type}).', hint: 'access realm list' },
      'realm-name': {
        says: '"{given}" is not a valid realm name. It starts with a letter, has letters, digits, . _ - and at most 32 characters; pam and pve are reserved.',
        hint: 'access realm add school …',
      },
    },
  },
  es: {
    summary: 'Agregar un servidor Active Directory o LDAP como dominio de autenticación',
    act: 'Agregar un dominio',
    aliases: ['agregar'],
    args: {
      realm: 'Nombre del dominio: las cuentas se llaman ana@NOMBRE',
      type: 'Active Directory (ad) o LDAP (ldap)',
      server: 'Dirección del servidor',
      server2: 'Segundo servidor, para cuando el primero no responde',
      domain: 'Dominio de Active Directory: colegio.example',
      base: 'DN base: dc=colegio,dc=example',
      attribute: 'Atributo LDAP con el nombre de usuario, por ejemplo uid',
      bind: 'Cuenta que lee el directorio. Su contraseña se ingresa fuera del chat',
      mode: 'ldaps, ldap+starttls, o ldap (sin cifrar)',
      port: 'Puerto. Por defecto: el estándar',
      verify: 'Verificar el certificado del servidor',
      filter: 'Filtro LDAP: solo estas cuentas',
      default: 'Seleccionar este dominio por defecto al iniciar sesión',
      comment: 'Comentario, visible al iniciar sesión',
    },
    strings: {
      title: 'Agregar el dominio {realm} ({type}, {server})',
      secret: 'se ingresa fuera del chat',
      password: 'Contraseña',
      open: 'mode:ldap envía todas las contraseñas por la red sin cifrar.',
      unverified: 'Sin verificación, cualquiera en la red puede hacerse pasar por el servidor y leer las contraseñas.',
      anonymous: 'Sin bind: el servidor debe permitir consultas anónimas; la mayoría no las permite.',
      rightless: 'Las cuentas nuevas no tienen permisos hasta que alguien les dé un rol: access grant.',
      untried: 'Esta versión de Proxmox VE no puede probar antes la conexión.',
      clickFill: 'Completa: {fields}; después Add',
    },
    errors: {
      'realm-taken': 'El dominio {realm} ya existe ({type}).',
      'realm-name': {
        says: '«{given}» no es un nombre válido para un dominio. Empieza con una letra, tiene letras, dígitos, . _ - y hasta 32 caracteres; pam y pve están reservados.',
        hint: 'access realm add colegio …',
      },
    },
  },
})

export const phrases: Phrases = {
  en: [
    ['(add|connect|set up) ldap', 'type:ldap'],
    ['(add|connect|set up) active directory', 'type:ad'],
  ],
  es: [['(agregar|conectar) directorio activo', 'type:ad']],
}

export const examples: Example[] = [
  {
    input: 'access realm add school type:ad server:dc1.lab.test domain:lab.test bind:cn=reader,dc=lab,dc=test',
    plans: 'realm-add',
  },
  {
    input: 'access realm add staff type:ldap server:10.0.0.5 base:dc=example,dc=org attribute:uid mode:ldap',
    plans: 'realm-add',
  },
  { input: 'access realm add pve type:ad server:dc1.lab.test domain:lab.test', refuses: 'realm-name' },
  { input: 'access realm add school type:ldap server:10.0.0.5', asks: true },
]
