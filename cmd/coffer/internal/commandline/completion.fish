# Completion of coffer's command lines for fish: coffer completion fish | source
function __coffer_next
	set -l words (commandline -opc)
	set -l begun (commandline -ct)
	set -l found ($words[1] completion fish -- $words[2..-1] "$begun" 2>/dev/null)
	if set -q found[1]
		printf '%s\n' $found
	else
		__fish_complete_path "$begun"
	end
end
complete -c coffer -f -a '(__coffer_next)'
