/**
 * IP addresses in the forms that `inet_pton` accepts: without a zone, octal or short IPv4 forms.
 */
import ipaddr from 'ipaddr.js';

const lengthMax = 45;

export function isIp(text: string): boolean {
  if (text.length > lengthMax || !/^[\da-f:.]+$/i.test(text)) return false;
  return ipaddr.IPv4.isValidFourPartDecimal(text) || ipaddr.IPv6.isValid(text);
}

/** Returns the canonical form of an address, or undefined if `text` is not an address. */
export function normalAddress(text: string): string | undefined {
  return isIp(text) ? ipaddr.parse(text).toString() : undefined;
}

/** Returns the 4 or 16 bytes of an address, or undefined if `text` is not an address. */
export function addressBytes(text: string): readonly number[] | undefined {
  return isIp(text) ? ipaddr.parse(text).toByteArray() : undefined;
}

/** Returns true if `text` is an address in a range such as `10.0.0.0/8`. */
export function isInNetwork(text: string, range: string): boolean {
  if (!isIp(text) || !ipaddr.isValidCIDR(range)) return false;
  const [address, network] = [ipaddr.parse(text), ipaddr.parseCIDR(range)];
  return address.kind() === network[0].kind() && address.match(network);
}
