/**
 * Geospatial commands. No request stores distances, because their last digits depend on the math
 * library.
 */
import type { Family } from './family.ts';

const options = '{WITHDIST|WITHCOORD|WITHHASH|ASC|DESC|COUNT <count>|COUNT 5 ANY}';
const from = '(FROMMEMBER <member>|FROMLONLAT <place>)';
const by = '(BYRADIUS <meters> <unit>|BYBOX <meters> <meters> <unit>)';

export const geoFamily: Family = {
  family: 'geo',
  weight: 12,
  commands: [
    'GEOADD <geo> <places>',
    'GEOADD <geo> <places>',
    'GEOADD <geo> <places>',
    'GEOADD <geo> [NX|XX] [CH] <places>',
    'GEOADD <geo> {NX|XX|CH|x} <places>',
    'GEOPOS <geo> <members>',
    'GEOHASH <geo> <members>',
    'GEODIST <geo> <member> <member> [<unit>]',
    `GEOSEARCH <geo> ${from} ${by}`,
    `GEOSEARCH <geo> ${from} ${by} ${options}`,
    `GEOSEARCH <geo> {${from}|${by}|ANY|STOREDIST|x}`,
    `GEOSEARCHSTORE <geo> <geo> ${from} ${by} [ASC|DESC] [COUNT <count>]`,
    `GEORADIUS <geo> <place> <meters> <unit> ${options}`,
    `GEORADIUS_RO <geo> <place> <meters> <unit> [${options}]`,
    'GEORADIUS <geo> <place> <meters> <unit> STORE <geo> [WITHDIST]',
    'GEORADIUS <geo> <place> <meters> <unit> {STORE <geo>}',
    `GEORADIUSBYMEMBER <geo> <member> <meters> <unit> ${options}`,
    `GEORADIUSBYMEMBER_RO <geo> <member> <meters> <unit> [${options}]`,
    'GEORADIUSBYMEMBER <geo> <member> <meters> <unit> [COUNT <count>] STORE <geo>',
  ],
};
