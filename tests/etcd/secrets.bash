# shellcheck shell=bash disable=SC2154
# Write encrypted Secrets to the etcd "one", and their keys to the file $config.

# A key's secret is a number of 16 digits.
configure() { # KEY-NAME SECRET
	echo "{kind: EncryptionConfiguration, resources: [{resources: [secrets]," \
		"providers: [aescbc: {keys: [{name: $1," \
		"secret: $(printf %016d "$2" | base64)}]}]}]}" >"$config"
}

in_hex() { printf %016d "$1" | sed 's/./3&/g'; }

write_secret() { # NAME KEY-NAME SECRET
	{
		printf 'k8s:enc:aescbc:v1:%s:%016d' "$2" 0
		printf '{"apiVersion":"v1","kind":"Secret","metadata":%s,"data":%s}' \
			"{\"name\":\"$1\",\"namespace\":\"default\"}" \
			"{\"v\":\"data${3}000\"}" |
			openssl enc -aes-128-cbc -K "$(in_hex "$3")" -iv "$(in_hex 0)"
	} | "${etcd}ctl" --endpoints "$(etcd_url one)" put "/registry/secrets/default/$1"
}
